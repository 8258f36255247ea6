// Implements `system df`, which reports the daemon's disk usage.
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

struct UsageSummary {
  size_t total = 0, active = 0;
  int64_t bytes = 0, reclaimable = 0;
  bool has_percent = true;
};

JsonObject summary_row(const char* type, const UsageSummary& summary) {
  std::string reclaimable = format_size(static_cast<double>(summary.reclaimable), 4);
  if (summary.has_percent && summary.bytes > 0)
    reclaimable += " (" + std::to_string(summary.reclaimable * 100 / summary.bytes) + "%)";
  return {{"Active", std::to_string(summary.active)},
          {"Reclaimable", reclaimable},
          {"Size", format_size(static_cast<double>(summary.bytes), 4)},
          {"TotalCount", std::to_string(summary.total)},
          {"Type", type}};
}

UsageSummary summarize_images(const Json& usage) {
  UsageSummary out;
  int64_t used = 0;
  for (const auto& image : array_at(usage, {"Images"})) {
    ++out.total;
    if (int_at(image, {"Containers"}) <= 0) continue;
    ++out.active;
    const int64_t size = int_at(image, {"Size"}), shared = int_at(image, {"SharedSize"});
    if (size > 0 && shared >= 0) used += size - shared;
  }
  out.bytes = int_at(usage, {"LayersSize"});
  out.reclaimable = out.bytes - used;
  return out;
}

UsageSummary summarize_containers(const Json& usage) {
  UsageSummary out;
  for (const auto& container : array_at(usage, {"Containers"})) {
    const std::string state = string_at(container, {"State"});
    const bool is_active = state == "running" || state == "paused" || state == "restarting";
    ++out.total;
    out.active += is_active;
    out.bytes += int_at(container, {"SizeRw"});
    if (!is_active) out.reclaimable += int_at(container, {"SizeRw"});
  }
  return out;
}

UsageSummary summarize_volumes(const Json& usage) {
  UsageSummary out;
  for (const auto& volume : array_at(usage, {"Volumes"})) {
    const int64_t size = std::max<int64_t>(0, int_at(volume, {"UsageData", "Size"}));
    const bool used = int_at(volume, {"UsageData", "RefCount"}) > 0;
    ++out.total;
    out.active += used;
    out.bytes += size;
    if (!used) out.reclaimable += size;
  }
  return out;
}

UsageSummary summarize_build_cache(const Json& usage) {
  UsageSummary out;
  out.has_percent = false;
  for (const auto& record : array_at(usage, {"BuildCache"})) {
    const bool used = string_at(record, {"InUse"}) == "true",
               shared = string_at(record, {"Shared"}) == "true";
    ++out.total;
    out.active += used;
    if (shared) continue;
    out.bytes += int_at(record, {"Size"});
    if (!used) out.reclaimable += int_at(record, {"Size"});
  }
  return out;
}

std::vector<JsonObject> image_rows(const Json& usage) {
  std::vector<JsonObject> out;
  for (const auto& image : array_at(usage, {"Images"})) {
    const auto& tags = array_at(image, {"RepoTags"});
    const ImageReference name = split_reference(tags.empty() ? "<none>:<none>" : str(tags[0]));
    out.push_back(image_row(image, name.repository, name.tag, "<none>", false));
  }
  return out;
}

std::vector<JsonObject> volume_rows(const Json& usage) {
  std::vector<JsonObject> out;
  for (const auto& volume : array_at(usage, {"Volumes"}))
    out.push_back({{"Links", string_at(volume, {"UsageData", "RefCount"})},
                   {"Name", string_at(volume, {"Name"})},
                   {"Size", format_size(static_cast<double>(int_at(volume, {"UsageData", "Size"})), 4)}});
  return out;
}

std::vector<JsonObject> build_cache_rows(const Json& usage) {
  std::vector<JsonObject> out;
  for (const auto& record : array_at(usage, {"BuildCache"}))
    out.push_back(
        {{"CacheType", string_at(record, {"Type"})},
         {"CreatedSince", format_time_since(string_at(record, {"CreatedAt"})) + " ago"},
         {"ID", short_id(string_at(record, {"ID"})) + (string_at(record, {"InUse"}) == "true" ? "*" : "")},
         {"LastUsedSince", string_at(record, {"LastUsedAt"}).empty()
                               ? ""
                               : format_time_since(string_at(record, {"LastUsedAt"})) + " ago"},
         {"Shared", string_at(record, {"Shared"})},
         {"Size", format_size(static_cast<double>(int_at(record, {"Size"})), 4)},
         {"UsageCount", string_at(record, {"UsageCount"})}});
  return out;
}

Result<int> show_verbose_usage(Session& session, const Json& usage) {
  const std::vector<JsonObject> images = image_rows(usage), volumes = volume_rows(usage),
                                build_cache = build_cache_rows(usage);
  std::vector<JsonObject> containers;
  for (const auto& entry : array_at(usage, {"Containers"})) {
    containers.push_back(container_row(entry, false));
    containers.back()["Size"] = format_size(static_cast<double>(int_at(entry, {"SizeRw"})), 3);
  }
  const std::string format = session.args.get("format");
  const auto list = [](const std::vector<JsonObject>& rows) { return JsonArray(rows.begin(), rows.end()); };
  const JsonObject document{{"BuildCache", list(build_cache)},
                            {"Containers", list(containers)},
                            {"Images", list(images)},
                            {"Volumes", list(volumes)}};
  if (!format.empty() && format != "table") {
    TRY(const std::string text, format_list({.go_type = "*formatter.diskUsageContext"}, format, {document}));
    std::fputs(text.c_str(), stdout);
    return 0;
  }
  struct Section {
    std::string title;
    const std::vector<JsonObject>& rows;
    std::vector<Column> columns;
  };
  const Section sections[] = {
      {"Images space usage:",
       images,
       {{"REPOSITORY", "Repository"},
        {"TAG", "Tag"},
        {"IMAGE ID", "ID"},
        {"CREATED", "CreatedSince"},
        {"SIZE", "Size"},
        {"SHARED SIZE", "SharedSize"},
        {"UNIQUE SIZE", "UniqueSize"},
        {"CONTAINERS", "Containers"}}},
      {"Containers space usage:",
       containers,
       {{"CONTAINER ID", "ID"},
        {"IMAGE", "Image"},
        {"COMMAND", "Command"},
        {"LOCAL VOLUMES", "LocalVolumes"},
        {"SIZE", "Size"},
        {"CREATED", "RunningFor"},
        {"STATUS", "Status"},
        {"NAMES", "Names"}}},
      {"Local Volumes space usage:",
       volumes,
       {{"VOLUME NAME", "Name"}, {"LINKS", "Links"}, {"SIZE", "Size"}}},
      {"Build cache usage: " + format_size(static_cast<double>(summarize_build_cache(usage).bytes), 4),
       build_cache,
       {{"CACHE ID", "ID"},
        {"CACHE TYPE", "CacheType"},
        {"SIZE", "Size"},
        {"CREATED", "CreatedSince"},
        {"LAST USED", "LastUsedSince"},
        {"USAGE", "UsageCount"},
        {"SHARED", "Shared"}}},
  };
  for (const Section& section : sections) {
    TRY(const std::string text,
        format_list({.go_type = "*formatter.diskUsageContext", .columns = section.columns}, "",
                    section.rows));
    std::printf("%s%s\n\n%s", &section == sections ? "" : "\n", section.title.c_str(),
                escape_control_characters(text).c_str());
  }
  return 0;
}

}  // namespace

Result<int> show_disk_usage(Session& session) {
  TRY(const Json usage, session.client.get("/system/df"));
  if (session.args.get_bool("verbose")) return show_verbose_usage(session, usage);
  const std::vector<JsonObject> rows = {summary_row("Images", summarize_images(usage)),
                                        summary_row("Containers", summarize_containers(usage)),
                                        summary_row("Local Volumes", summarize_volumes(usage)),
                                        summary_row("Build Cache", summarize_build_cache(usage))};
  const ListSpec list_spec{.go_type = "*formatter.diskUsageContext",
                           .columns = {{"TYPE", "Type"},
                                       {"TOTAL", "TotalCount"},
                                       {"ACTIVE", "Active"},
                                       {"SIZE", "Size"},
                                       {"RECLAIMABLE", "Reclaimable"}}};
  return print_list(session, list_spec, rows);
}

}  // namespace panal::cli
