#include "api/volumes/local_copies.h"

#include <fmt/core.h>

#include <algorithm>

#include "api/ui/node_query.h"
#include "base/log.h"
#include "base/text.h"
#include "swarm/control/lookup.h"
#include "swarm/control/volumes.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/volumes/mounts.h"

namespace panal {

// By node ID. A copy is unset if the store knows of it, but its node has not responded.
using LocalCopies = std::map<std::string, std::optional<NodeVolume>>;

static Task<LocalCopies> find_local_copies(ApiDeps& deps, const Store& store, std::string name) {
  LocalCopies copies;
  for (const LeftData& left : find_left_data(store))
    if (left.volume == name) copies[left.node_id] = std::nullopt;
  NodeQuery query;
  query.volume = name;
  const auto responses = co_await query_nodes(deps, query_for_all_nodes(deps, query));
  std::map<std::string, NodeQuery> measurements;
  query.volume_size = true;
  for (const auto& [id, response] : responses) {
    copies.erase(id);
    if (response.volumes.empty()) continue;
    copies[id] = response.volumes.front();
    measurements[id] = query;
  }
  // This takes a second round, because a node with a large volume may not respond in time.
  const auto measured = co_await query_nodes(deps, std::move(measurements));
  for (const auto& [id, response] : measured)
    if (!response.volumes.empty()) copies[id] = response.volumes.front();
  co_return copies;
}

static std::string describe_local_copy(const std::optional<NodeVolume>& copy) {
  if (!copy) return "not reachable";
  std::string text = copy->size_bytes ? human_size(static_cast<double>(*copy->size_bytes)) : "size unknown";
  constexpr int64_t kMaxSeconds = int64_t{1} << 33;  // A later time would overflow.
  if (copy->created > 0 && copy->created < kMaxSeconds)
    text += ", created " + rfc3339(WallTime(std::chrono::seconds(copy->created)));
  return text;
}

Task<Result<>> check_is_only_copy(ApiDeps& deps, ManagerPtr manager, std::string name, std::string node_id) {
  const Store& store = manager->store();
  const LocalCopies copies = co_await find_local_copies(deps, store, name);
  const auto may_have_other_data = [&](const auto& entry) {
    return entry.first != node_id && (!entry.second || entry.second->size_bytes != 0);
  };
  if (std::ranges::none_of(copies, may_have_other_data)) co_return Result<>{};

  std::vector<std::string> entries;
  for (const auto& [id, copy] : copies)
    entries.push_back(fmt::format(
        "{} ({}{})", node_name(store, id), describe_local_copy(copy),
        store.indexes.nodes_by_local_volume(name).contains(id) ? ", last used by a service" : ""));
  std::ranges::sort(entries);
  co_return fail(Code::kConflict, fmt::format("volume {} exists on {}: choose the one to convert with --node",
                                              name, join(entries, " and on ")));
}

Task<void> forget_removed_local_volumes(ApiDeps& deps, ManagerPtr manager) {
  const Store& store = manager->store();
  const std::vector<LeftData> records = find_left_data(store);
  std::map<std::string, NodeQuery> queries;
  for (const LeftData& left : records)
    if (store.node(left.node_id)->state == NodeState::kReady) queries[left.node_id].volumes = true;
  if (queries.empty() || manager->leader_address().empty()) co_return;

  const auto responses = co_await query_nodes(deps, std::move(queries));
  for (const LeftData& left : records) {
    const auto response = responses.find(left.node_id);
    const auto is_left_volume = [&](const NodeVolume& volume) {
      return volume.name == left.volume && volume.driver == "local";
    };
    if (response == responses.end() || std::ranges::any_of(response->second.volumes, is_left_volume))
      continue;
    const auto build = [&](const control::Context& context) -> Result<Command> {
      return forget_left_data(context.store, left.volume, left.node_id, context.now);
    };
    if (const auto written = co_await propose_with_retry(deps, *manager, build); !written)
      log::warn("failed to record the removal of a local volume",
                {{"volume", left.volume}, {"error", written.error().message}});
  }
}

static Task<Result<>> handle_dismiss(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const std::string name = resolve_self(deps, call.request().param("node"));
  const auto build = [&](const control::Context& context) -> Result<Command> {
    if (name.empty()) return control::dismiss_left_data(context, call.arg(), /*node_id=*/"");
    TRY(const Node* node, control::find_node(context.store, name));
    return control::dismiss_left_data(context, call.arg(), node->meta.id);
  };
  CO_TRYV(co_await propose_with_retry(deps, *manager, build));
  co_return co_await call.reply(200, "{}");
}

void add_local_copy_routes(Api& api) {
  api.route("POST", "/volumes/{}/dismiss", Access::kAdmin, handle_dismiss);
}

}  // namespace panal
