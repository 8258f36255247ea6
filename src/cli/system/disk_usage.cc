// Implements `system df`, which reports the daemon's disk usage.
#include <cstdio>

#include "cli/format/list.h"
#include "cli/format/rows.h"
#include "cli/format/template_functions.h"
#include "cli/format/values.h"
#include "cli/system/commands.h"
#include "client/cluster_volumes.h"
#include "client/system.h"

namespace panal::cli {

namespace {

struct UsageSummary {
  size_t total = 0, active = 0;
  int64_t bytes = 0, reclaimable = 0;
  bool has_percent = true;

  void add(int64_t size, bool is_in_use) {
    ++total;
    bytes += size;
    if (is_in_use)
      ++active;
    else
      reclaimable += size;
  }
};

JsonObject summary_row(const char* type, const UsageSummary& summary) {
  std::string reclaimable = format_size(static_cast<double>(summary.reclaimable), /*digits=*/4);
  if (summary.has_percent && summary.bytes > 0)
    reclaimable += " (" + std::to_string(summary.reclaimable * 100 / summary.bytes) + "%)";
  return {{"Active", std::to_string(summary.active)},
          {"Reclaimable", reclaimable},
          {"Size", format_size(static_cast<double>(summary.bytes), /*digits=*/4)},
          {"TotalCount", std::to_string(summary.total)},
          {"Type", type}};
}

// Layers can be shared, so only the layers that belong to a used image alone count as unreclaimable.
UsageSummary summarize_images(const client::DiskUsage& usage) {
  UsageSummary out{
      .total = usage.images.size(), .bytes = usage.layer_bytes, .reclaimable = usage.layer_bytes};
  for (const client::ImageSummary& image : usage.images) {
    if (image.container_count <= 0) continue;
    ++out.active;
    // The shared size is negative if the daemon has not computed it.
    if (image.size_bytes > 0 && image.shared_bytes >= 0)
      out.reclaimable -= image.size_bytes - image.shared_bytes;
  }
  return out;
}

UsageSummary summarize_containers(const client::DiskUsage& usage) {
  UsageSummary out;
  for (const auto& container : usage.containers) out.add(container.writable_bytes, container.is_active());
  return out;
}

UsageSummary summarize_volumes(const client::DiskUsage& usage) {
  UsageSummary out;
  // A size of -1 means unknown.
  for (const auto& volume : usage.volumes)
    out.add(std::max<int64_t>(0, volume.size_bytes), volume.reference_count > 0);
  return out;
}

// A shared record adds no bytes, because its size is already counted for an image.
UsageSummary summarize_build_cache(const client::DiskUsage& usage) {
  UsageSummary out{.has_percent = false};
  for (const auto& record : usage.build_cache)
    out.add(record.is_shared ? 0 : record.size_bytes, record.is_in_use);
  return out;
}

std::vector<JsonObject> image_rows(const client::DiskUsage& usage) {
  std::vector<JsonObject> out;
  for (const client::ImageSummary& image : usage.images) {
    client::ImageReference reference =
        client::split_reference(image.tags.empty() ? "<none>:<none>" : image.tags[0]);
    reference.digest = "<none>";
    out.push_back(image_row(image, reference, /*no_trunc=*/false));
  }
  return out;
}

std::vector<JsonObject> container_rows(const client::DiskUsage& usage) {
  std::vector<JsonObject> out;
  for (const client::ContainerSummary& container : usage.containers) {
    out.push_back(container_row(container, /*no_trunc=*/false));
    // Unlike `ps --size`, this list omits the virtual size, which includes the image.
    out.back()["Size"] = format_size(static_cast<double>(container.writable_bytes), /*digits=*/3);
  }
  return out;
}

std::vector<JsonObject> volume_rows(const client::DiskUsage& usage) {
  std::vector<JsonObject> out;
  out.reserve(usage.volumes.size());
  for (const client::VolumeSummary& volume : usage.volumes)
    out.push_back({{"Links", std::to_string(volume.reference_count)},
                   {"Name", volume.name},
                   {"Size", format_size(static_cast<double>(volume.size_bytes), /*digits=*/4)}});
  return out;
}

std::vector<JsonObject> build_cache_rows(const client::DiskUsage& usage) {
  std::vector<JsonObject> out;
  out.reserve(usage.build_cache.size());
  for (const client::BuildCacheRecord& record : usage.build_cache)
    out.push_back({{"CacheType", record.type},
                   {"CreatedSince", format_time_since(record.created) + " ago"},
                   {"ID", short_id(record.id) + (record.is_in_use ? "*" : "")},
                   {"LastUsedSince", record.last_used ? format_time_since(record.last_used) + " ago" : ""},
                   {"Shared", record.is_shared ? "true" : "false"},
                   {"Size", format_size(static_cast<double>(record.size_bytes), /*digits=*/4)},
                   {"UsageCount", std::to_string(record.usage_count)}});
  return out;
}

Result<> print_cluster_volume_usage(const Session& session) {
  // The requests fail on Docker and on a node that is not a manager. Neither knows of cluster volumes.
  const client::ClusterVolumeApi api(session.client);
  const auto size_of = [](int64_t bytes) { return format_size(static_cast<double>(bytes), /*digits=*/3); };
  std::vector<JsonObject> rows;
  for (const auto& volume : api.list().value_or(std::vector<client::ClusterVolumeInfo>{}))
    rows.push_back({{"Limit", volume.size_limit_bytes == 0 ? "-" : size_of(volume.size_limit_bytes)},
                    {"Name", volume.name},
                    {"Primary", volume.primary},
                    {"Size", volume.state == "unknown" ? "N/A" : size_of(volume.size_bytes)},
                    {"Snapshots", volume.state == "unknown" ? "N/A" : size_of(volume.snapshot_bytes)}});
  for (const auto& volume : api.list_removed().value_or(std::vector<client::RemovedVolume>{}))
    rows.push_back({{"Limit", "-"},
                    {"Name", volume.name},
                    {"Primary", "-"},
                    {"Size", size_of(volume.size_bytes)},
                    {"Snapshots", "-"}});
  if (rows.empty()) return {};
  sort_rows(rows);
  const ListSpec list_spec{.go_type = "*formatter.diskUsageContext",
                           .columns = {{"VOLUME NAME", "Name"},
                                       {"PRIMARY", "Primary"},
                                       {"SIZE", "Size"},
                                       {"SNAPSHOTS", "Snapshots"},
                                       {"LIMIT", "Limit"}}};
  TRY(const std::string text, format_list(list_spec, "", rows));
  std::printf("\nCluster Volumes space usage:\n\n%s", escape_control_characters(text).c_str());
  return {};
}

// Prints a table for each type of object. A --format template gets one document with all four lists instead.
Result<int> show_verbose_usage(Session& session, const client::DiskUsage& usage) {
  const std::vector<JsonObject> images = image_rows(usage);
  const std::vector<JsonObject> containers = container_rows(usage);
  const std::vector<JsonObject> volumes = volume_rows(usage);
  const std::vector<JsonObject> build_cache = build_cache_rows(usage);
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
      {"Build cache usage: " +
           format_size(static_cast<double>(summarize_build_cache(usage).bytes), /*digits=*/4),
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
  TRYV(print_cluster_volume_usage(session));
  return 0;
}

}  // namespace

Result<int> show_disk_usage(Session& session) {
  TRY(const client::DiskUsage usage, session.client.system().disk_usage());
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
