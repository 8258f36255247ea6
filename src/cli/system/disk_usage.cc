// system df: what the engine keeps on the disk.
#include <cstdio>

#include "cli/container/list.h"
#include "cli/format/list.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/image/commands.h"
#include "cli/image/reference.h"
#include "cli/system/commands.h"

namespace panal::cli {

namespace {

struct Sum {
  size_t total = 0, active = 0;
  int64_t bytes = 0, free = 0;
  bool has_percent = true;
};

JsonObject sum_row(const char* type, const Sum& sum) {
  std::string free = size_text(static_cast<double>(sum.free), 4);
  if (sum.has_percent && sum.bytes > 0) free += " (" + std::to_string(sum.free * 100 / sum.bytes) + "%)";
  return {{"Active", std::to_string(sum.active)},
          {"Reclaimable", free},
          {"Size", size_text(static_cast<double>(sum.bytes), 4)},
          {"TotalCount", std::to_string(sum.total)},
          {"Type", type}};
}

Sum images(const Json& usage) {
  Sum out;
  int64_t used = 0;
  for (const auto& image : array_at(usage, {"Images"})) {
    ++out.total;
    if (number_at(image, {"Containers"}) <= 0) continue;
    ++out.active;
    const int64_t size = number_at(image, {"Size"}), shared = number_at(image, {"SharedSize"});
    if (size > 0 && shared >= 0) used += size - shared;
  }
  out.bytes = number_at(usage, {"LayersSize"});
  out.free = out.bytes - used;
  return out;
}

Sum containers(const Json& usage) {
  Sum out;
  for (const auto& container : array_at(usage, {"Containers"})) {
    const std::string state = text_at(container, {"State"});
    const bool runs = state == "running" || state == "paused" || state == "restarting";
    ++out.total;
    out.active += runs;
    out.bytes += number_at(container, {"SizeRw"});
    if (!runs) out.free += number_at(container, {"SizeRw"});
  }
  return out;
}

Sum volumes(const Json& usage) {
  Sum out;
  for (const auto& volume : array_at(usage, {"Volumes"})) {
    const int64_t size = std::max<int64_t>(0, number_at(volume, {"UsageData", "Size"}));
    const bool used = number_at(volume, {"UsageData", "RefCount"}) > 0;
    ++out.total;
    out.active += used;
    out.bytes += size;
    if (!used) out.free += size;
  }
  return out;
}

Sum builds(const Json& usage) {
  Sum out;
  out.has_percent = false;
  for (const auto& record : array_at(usage, {"BuildCache"})) {
    const bool used = text_at(record, {"InUse"}) == "true", shared = text_at(record, {"Shared"}) == "true";
    ++out.total;
    out.active += used;
    if (shared) continue;
    out.bytes += number_at(record, {"Size"});
    if (!used) out.free += number_at(record, {"Size"});
  }
  return out;
}

std::vector<JsonObject> image_rows(const Json& usage) {
  std::vector<JsonObject> out;
  for (const auto& image : array_at(usage, {"Images"})) {
    const auto& tags = array_at(image, {"RepoTags"});
    const ImageName name = split_name(tags.empty() ? "<none>:<none>" : str(tags[0]));
    out.push_back(image_row(image, name.repository, name.tag, "<none>", false));
  }
  return out;
}

std::vector<JsonObject> volume_rows(const Json& usage) {
  std::vector<JsonObject> out;
  for (const auto& volume : array_at(usage, {"Volumes"}))
    out.push_back({{"Links", text_at(volume, {"UsageData", "RefCount"})},
                   {"Name", text_at(volume, {"Name"})},
                   {"Size", size_text(static_cast<double>(number_at(volume, {"UsageData", "Size"})), 4)}});
  return out;
}

std::vector<JsonObject> build_rows(const Json& usage) {
  std::vector<JsonObject> out;
  for (const auto& record : array_at(usage, {"BuildCache"}))
    out.push_back(
        {{"CacheType", text_at(record, {"Type"})},
         {"CreatedSince", since(text_at(record, {"CreatedAt"})) + " ago"},
         {"ID", short_id(text_at(record, {"ID"})) + (text_at(record, {"InUse"}) == "true" ? "*" : "")},
         {"LastUsedSince",
          text_at(record, {"LastUsedAt"}).empty() ? "" : since(text_at(record, {"LastUsedAt"})) + " ago"},
         {"Shared", text_at(record, {"Shared"})},
         {"Size", size_text(static_cast<double>(number_at(record, {"Size"})), 4)},
         {"UsageCount", text_at(record, {"UsageCount"})}});
  return out;
}

Result<int> show_all(Session& s, const Json& usage) {
  const std::vector<JsonObject> image = image_rows(usage), volume = volume_rows(usage),
                                build = build_rows(usage);
  std::vector<JsonObject> container;
  for (const auto& c : array_at(usage, {"Containers"})) {
    container.push_back(container_row(c, false));
    container.back()["Size"] = size_text(static_cast<double>(number_at(c, {"SizeRw"})), 3);
  }
  const std::string format = s.args.get("format");
  const auto list = [](const std::vector<JsonObject>& rows) { return JsonArray(rows.begin(), rows.end()); };
  const JsonObject all{{"BuildCache", list(build)},
                       {"Containers", list(container)},
                       {"Images", list(image)},
                       {"Volumes", list(volume)}};
  if (!format.empty() && format != "table") {
    TRY(const std::string text, list_text({.type = "*formatter.diskUsageContext"}, format, {all}));
    std::fputs(text.c_str(), stdout);
    return 0;
  }
  struct Part {
    std::string title;
    const std::vector<JsonObject>& rows;
    std::vector<Column> columns;
  };
  const Part parts[] = {
      {"Images space usage:",
       image,
       {{"REPOSITORY", "Repository"},
        {"TAG", "Tag"},
        {"IMAGE ID", "ID"},
        {"CREATED", "CreatedSince"},
        {"SIZE", "Size"},
        {"SHARED SIZE", "SharedSize"},
        {"UNIQUE SIZE", "UniqueSize"},
        {"CONTAINERS", "Containers"}}},
      {"Containers space usage:",
       container,
       {{"CONTAINER ID", "ID"},
        {"IMAGE", "Image"},
        {"COMMAND", "Command"},
        {"LOCAL VOLUMES", "LocalVolumes"},
        {"SIZE", "Size"},
        {"CREATED", "RunningFor"},
        {"STATUS", "Status"},
        {"NAMES", "Names"}}},
      {"Local Volumes space usage:", volume, {{"VOLUME NAME", "Name"}, {"LINKS", "Links"}, {"SIZE", "Size"}}},
      {"Build cache usage: " + size_text(static_cast<double>(builds(usage).bytes), 4),
       build,
       {{"CACHE ID", "ID"},
        {"CACHE TYPE", "CacheType"},
        {"SIZE", "Size"},
        {"CREATED", "CreatedSince"},
        {"LAST USED", "LastUsedSince"},
        {"USAGE", "UsageCount"},
        {"SHARED", "Shared"}}},
  };
  for (const Part& part : parts) {
    TRY(const std::string text,
        list_text({.type = "*formatter.diskUsageContext", .columns = part.columns}, "", part.rows));
    std::printf("%s%s\n\n%s", &part == parts ? "" : "\n", part.title.c_str(), harmless(text).c_str());
  }
  return 0;
}

}  // namespace

Result<int> show_usage(Session& s) {
  TRY(const Json usage, s.engine.get("/system/df"));
  if (s.args.on("verbose")) return show_all(s, usage);
  const std::vector<JsonObject> rows = {
      sum_row("Images", images(usage)), sum_row("Containers", containers(usage)),
      sum_row("Local Volumes", volumes(usage)), sum_row("Build Cache", builds(usage))};
  const ListForm form{.type = "*formatter.diskUsageContext",
                      .columns = {{"TYPE", "Type"},
                                  {"TOTAL", "TotalCount"},
                                  {"ACTIVE", "Active"},
                                  {"SIZE", "Size"},
                                  {"RECLAIMABLE", "Reclaimable"}}};
  return print_list(s, form, rows);
}

}  // namespace panal::cli
