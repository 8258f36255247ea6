#include "recovery/backups/survey.h"

#include "base/path.h"
#include "doctor/causes.h"
#include "model/cluster_state.h"
#include "node/image_gc/copy_plan.h"

namespace panal {

static constexpr size_t kConcurrentSurveys = 32;

Task<void> for_each_concurrently(size_t count, size_t limit, std::function<Task<void>(size_t)> work) {
  size_t next = 0;
  const auto worker = [&]() -> Task<void> {
    while (next < count) co_await work(next++);
  };
  Scope scope;
  for (size_t i = 0; i < limit; ++i) scope.spawn(worker());
  co_await scope.join();
}

static std::string list_admin_mounts(const TaskSpec& task) {
  std::vector<std::string> lines;
  for (const Mount& mount : task.container.mounts)
    if (mount.type == "bind" && mount.read_only && !task.confinement.by_target.contains(mount.target))
      lines.push_back((mount.source.contains("{{") ? "" : clean_absolute_path(mount.source)) + ":" +
                      clean_absolute_path(mount.target));
  return join(lines, "\n");
}

static ServiceLabels find_service_labels(const Store& store) {
  ServiceLabels found;
  for (const auto& [id, service] : store.services) {
    for (const char* key :
         {kBackupLabel, kBackupBindsLabel, kBackupMaxPauseLabel, kBackupExcludeLabel, kBackupSpoolLabel})
      if (const auto label = service.spec.labels.find(key); label != service.spec.labels.end())
        found[service.spec.name].insert(*label);
    if (std::string mounts = list_admin_mounts(service.spec.task); !mounts.empty())
      found[service.spec.name][kAdminMountsKey] = std::move(mounts);
  }
  return found;
}

NodeRequest make_list_request(const BackupContext& context, const BackupSettings& settings) {
  NodeRequest request{.operation = "list", .coverage = settings.coverage};
  if (settings.target.is_directory()) request.target.url = settings.target.url;
  if (const Store* store = context.objects.store()) {
    request.service_labels = find_service_labels(*store);
    for (const auto& [reference, image] : spec_images(*store)) request.images.push_back(reference);
  }
  return request;
}

Task<std::vector<NodeSurveyResult>> survey_nodes(const BackupContext& context, NodeRequest request,
                                                 std::vector<BackupItem> previous,
                                                 std::map<std::string, std::vector<std::string>> forgotten,
                                                 Cancel cancel) {
  std::vector<NodeSurveyResult> nodes;
  if (const Store* store = context.objects.store())
    for (const auto& [id, node] : store->nodes) nodes.push_back({id, display_name(node)});
  else
    nodes.push_back({"", context.hostname});
  std::map<std::string, std::vector<BackupItem>> known;
  std::set<std::string> node_ids;
  for (const NodeSurveyResult& node : nodes) node_ids.insert(node.node_id);
  std::map<std::string, std::vector<BackupItem>> images_of_former_nodes;  // by the node's name
  for (const BackupItem& item : previous) {
    if (!item.is_node_image && item.host_path().empty() && !item.is_spool) continue;
    const BackupItem name{
        .kind = item.kind, .name = item.name, .options = item.options, .is_spool = item.is_spool};
    known[item.node_id.empty() ? context.swarm.node_id() : item.node_id].push_back(name);
    if (item.is_node_image && !node_ids.contains(item.node_id))
      images_of_former_nodes[item.node].push_back(name);
  }
  // A machine that has joined again has another ID. It remembers its bind mounts itself.
  for (const NodeSurveyResult& node : nodes)
    std::ranges::copy(images_of_former_nodes[node.node], std::back_inserter(known[node.node_id]));

  // The machine may have created a swarm since the previous backup.
  if (const auto own = forgotten.extract("")) forgotten.try_emplace(context.swarm.node_id(), own.mapped());

  const auto survey = [&](size_t i) -> Task<void> {
    NodeSurveyResult& node = nodes[i];
    NodeRequest own_request = request;
    own_request.known = known[node.node_id];
    own_request.forgotten = forgotten[node.node_id];
    if (const Store* store = context.objects.store(); store && store->node(node.node_id))
      own_request.rollback_images = list_rollback_images(
          *store, {node.node_id, node.node, store->node(node.node_id)->description.machine_id});
    auto reply = co_await context.nodes.ask(node.node_id, std::move(own_request), cancel);
    if (reply) node.inventory = std::move(reply->inventory);
    if (!reply) node.inventory = fail(reply.error());
    node.is_down = !reply && context.objects.store() && is_node_down(*context.objects.store(), node.node_id);
  };
  co_await for_each_concurrently(nodes.size(), kConcurrentSurveys, survey);
  co_return nodes;
}

}  // namespace panal
