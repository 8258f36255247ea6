#include "cli/system/prune.h"

#include <cstdio>

#include "cli/container/list.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

constexpr Flag kPruneFlags[] = {
    {"filter", 0, FlagType::kFilter,
     "Remove only objects that match this filter (KEY=VALUE), such as label=env=test"},
    {"force", 'f', FlagType::kBool, "Skip the confirmation prompt"},
};

struct PruneKind {
  const char *path, *title, *deleted_key;
};

// Combines the filters from --filter, from config.json and from the caller into a query string.
std::string make_filter_query(const Session& session,
                              std::initializer_list<std::pair<const char*, const char*>> extra_filters) {
  Args args = session.args;
  const Flag filter{"filter", 0, FlagType::kFilter, ""};
  for (const auto& setting : array_at(session.config.values(), {"pruneFilters"}))
    args.add(filter, str(setting));
  for (const auto& [key, value] : extra_filters) args.add(filter, std::string(key) + "=" + value);
  const std::string filters = encode_filters(args);
  return filters.empty() ? "" : "?filters=" + filters;
}

void print_deleted(const Json& response, const PruneKind& kind) {
  const auto& deleted = array_at(response, {kind.deleted_key});
  if (deleted.empty()) return;
  std::printf("%s\n", kind.title);
  for (const auto& item : deleted) {
    const std::string untagged = string_at(item, {"Untagged"}), deleted_id = string_at(item, {"Deleted"});
    const std::string text = !untagged.empty()     ? "untagged: " + untagged
                             : !deleted_id.empty() ? "deleted: " + deleted_id
                                                   : str(item);
    std::printf("%s\n", escape_control_characters(text).c_str());
  }
  std::puts("");
}

// Prunes one type of object, prints what was deleted and returns the number of reclaimed bytes.
Result<int64_t> prune(Session& session, const PruneKind& kind,
                      std::initializer_list<std::pair<const char*, const char*>> filters) {
  TRY(const Json response, session.client.post(kind.path + make_filter_query(session, filters)));
  print_deleted(response, kind);
  return int_at(response, {"SpaceReclaimed"});
}

constexpr PruneKind kContainers = {"/containers/prune", "Deleted Containers:", "ContainersDeleted"};
constexpr PruneKind kImages = {"/images/prune", "Deleted Images:", "ImagesDeleted"};
constexpr PruneKind kNetworks = {"/networks/prune", "Deleted Networks:", "NetworksDeleted"};
constexpr PruneKind kVolumes = {"/volumes/prune", "Deleted Volumes:", "VolumesDeleted"};
constexpr PruneKind kBuilds = {"/build/prune", "Deleted build cache objects:", "CachesDeleted"};

bool confirm_prune(const Session& session, const std::string& warning) {
  return session.args.get_bool("force") ||
         confirm("WARNING! " + warning + "\nAre you sure you want to continue?");
}

int print_reclaimed_space(int64_t bytes) {
  std::printf("Total reclaimed space: %s\n", format_size(static_cast<double>(bytes), 4).c_str());
  return 0;
}

}  // namespace

Flags prune_flags() { return kPruneFlags; }

Result<int> prune_containers(Session& session) {
  if (!confirm_prune(session, "This will remove all stopped containers.")) return 0;
  TRY(const int64_t bytes, prune(session, kContainers, {}));
  return print_reclaimed_space(bytes);
}

Result<int> prune_images(Session& session) {
  const bool all = session.args.get_bool("all");
  if (!confirm_prune(session,
                     all ? "This will remove all images without at least one container associated to them."
                         : "This will remove all dangling images."))
    return 0;
  TRY(const int64_t bytes, prune(session, kImages, {{"dangling", all ? "false" : "true"}}));
  return print_reclaimed_space(bytes);
}

Result<int> prune_networks(Session& session) {
  if (!confirm_prune(session, "This will remove all custom networks not used by at least one container."))
    return 0;
  TRYV(prune(session, kNetworks, {}));
  return 0;
}

Result<int> prune_volumes(Session& session) {
  const bool all = session.args.get_bool("all");
  if (!confirm_prune(session,
                     all ? "This will remove all local volumes not used by at least one container."
                         : "This will remove anonymous local volumes not used by at least one container."))
    return 0;
  const auto bytes = all ? prune(session, kVolumes, {{"all", "true"}}) : prune(session, kVolumes, {});
  if (!bytes) return fail(bytes.error());
  return print_reclaimed_space(*bytes);
}

Result<int> prune_build_cache(Session& session) {
  if (!confirm_prune(session, session.args.get_bool("all") ? "This will remove all build cache."
                                                           : "This will remove all dangling build cache."))
    return 0;
  std::string query = session.args.get_bool("all") ? "?all=1" : "?all=0";
  if (const std::string filters = encode_filters(session.args); !filters.empty())
    query += "&filters=" + filters;
  const auto add_limit = [&](const std::string& flag, const std::string& field) {
    if (session.args.has(flag))
      query += "&" + field + "=" + std::to_string(parse_bytes(session.args.get(flag)).value_or(0));
  };
  add_limit("reserved-space", "reserved-space");
  add_limit("reserved-space", "keep-storage");  // the name before API 1.48
  add_limit("max-used-space", "max-used-space");
  add_limit("min-free-space", "min-free-space");
  TRY(const Json response, session.client.post("/build/prune" + query));
  print_deleted(response, kBuilds);
  return print_reclaimed_space(int_at(response, {"SpaceReclaimed"}));
}

Result<int> prune_system(Session& session) {
  const bool all = session.args.get_bool("all"), volumes = session.args.get_bool("volumes");
  std::string warning =
      "This will remove:\n  - all stopped containers\n  - all networks not used by at least one container\n";
  if (volumes) warning += "  - all anonymous volumes not used by at least one container\n";
  warning += all ? "  - all images without at least one container associated to them\n  - all build cache\n"
                 : "  - all dangling images\n  - unused build cache\n";
  if (session.args.has("filter")) {
    warning += "\n  Items to be pruned will be filtered with:\n";
    for (const auto& filter : session.args.get_list("filter")) warning += "  - " + filter + "\n";
  }
  if (!confirm_prune(session, warning)) return 0;
  TRY(int64_t bytes, prune(session, kContainers, {}));
  TRYV(prune(session, kNetworks, {}));
  if (volumes) {
    TRY(const int64_t volume_bytes, prune(session, kVolumes, {}));
    bytes += volume_bytes;
  }
  TRY(const int64_t image_bytes, prune(session, kImages, {{"dangling", all ? "false" : "true"}}));
  bytes += image_bytes;
  const std::string filters = make_filter_query(session, {});
  const auto builds = session.client.post("/build/prune" + (filters.empty() ? "?" : filters + "&") +
                                          (all ? "all=1" : "all=0"));
  // A daemon without a builder has no cache to prune.
  if (!builds && builds.error().code != Code::kNotFound && builds.error().code != Code::kUnsupported)
    return fail(builds.error());
  if (builds) {
    print_deleted(*builds, kBuilds);
    bytes += int_at(*builds, {"SpaceReclaimed"});
  }
  return print_reclaimed_space(bytes);
}

}  // namespace panal::cli
