#include "recovery/backups/backup_run.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "node/image_gc/copy_plan.h"
#include "recovery/backups/plan.h"
#include "recovery/state/swarm_backup.h"

namespace panal {
namespace {

constexpr size_t kConcurrentSurveys = 32, kConcurrentUploads = 8;
constexpr size_t kMaxNodeTextBytes = 1000;

Task<void> for_each_concurrently(size_t count, size_t limit, std::function<Task<void>(size_t)> work) {
  size_t next = 0;
  const auto worker = [&]() -> Task<void> {
    while (next < count) co_await work(next++);
  };
  Scope scope;
  for (size_t i = 0; i < limit; ++i) scope.spawn(worker());
  co_await scope.join();
}

ServiceLabels find_service_labels(const Store& store) {
  ServiceLabels found;
  for (const auto& [id, service] : store.services)
    for (const char* key : {kBackupLabel, kBackupBindsLabel})
      if (const auto label = service.spec.labels.find(key); label != service.spec.labels.end())
        found[service.spec.name].insert(*label);
  return found;
}

class BackupRun {
 public:
  BackupRun(const BackupContext& context, BackupArchive& archive, ReportActivity report)
      : context_(context), archive_(archive), report_(std::move(report)) {}

  Task<Result<BackupManifest>> run(BackupSettings settings, PreviousCopies previous_copies) {
    CO_TRY(const BackupManifest previous, co_await read_previous(std::move(settings)));
    // The order of the backups must not depend on the clock.
    const WallTime time = std::max(context_.loop.wall_now(), previous.time + 1ms);
    const std::vector<NodeSurveyResult> nodes = co_await survey_nodes();
    CO_TRYV(check_not_cancelled());

    const Store* store = context_.documents.store();
    std::string swarm = store ? encode_swarm_backup(*store, context_.swarm.membership(), time) : "";
    plan_ = plan_backup(store, nodes, previous);
    plan_.manifest.time = time;
    plan_.manifest.has_swarm = store != nullptr;
    if (!store) plan_.manifest.documents = context_.documents.texts();
    if (previous_copies == PreviousCopies::kDistrust) upload_stored_images(nodes);
    CO_TRYV(co_await prepare_repositories());

    const std::vector<std::pair<std::string, std::vector<size_t>>> uploads(plan_.uploads.begin(),
                                                                           plan_.uploads.end());
    for (const auto& [node_id, indices] : uploads) upload_count_ += indices.size();
    report_progress();
    co_await for_each_concurrently(uploads.size(), kConcurrentUploads, [&](size_t i) {
      return upload_from(uploads[i].first, uploads[i].second, previous_copies);
    });
    CO_TRYV(check_not_cancelled());
    CO_TRY(plan_.manifest.id, co_await archive_.add(plan_.manifest, std::move(swarm)));
    co_return std::move(plan_.manifest);
  }

 private:
  Result<> check_not_cancelled() const {
    if (archive_.cancel()->is_cancelled()) return fail(Code::kCancelled, "the backup was interrupted");
    return context_.documents.check_is_leader();
  }

  Task<Result<BackupManifest>> read_previous(BackupSettings settings) {
    CO_TRY(auto backups, co_await archive_.list());
    std::erase_if(backups, [&settings](const BackupSummary& backup) { return !settings.owns(backup); });
    if (backups.empty()) co_return BackupManifest{};
    co_return co_await archive_.read_manifest(backups.back().id);
  }

  Task<std::vector<NodeSurveyResult>> survey_nodes() {
    std::vector<NodeSurveyResult> nodes;
    NodeRequest request{.operation = "list"};
    if (const Store* store = context_.documents.store()) {
      service_labels_ = request.service_labels = find_service_labels(*store);
      for (const auto& [reference, image] : spec_images(*store)) request.images.push_back(reference);
      for (const auto& [id, node] : store->nodes) nodes.push_back({id, display_name(node)});
    } else {
      nodes.push_back({"", context_.hostname});
    }
    const auto survey = [&](size_t i) -> Task<void> {
      auto reply = co_await context_.nodes.ask(nodes[i].node_id, request, archive_.cancel());
      if (reply) nodes[i].inventory = std::move(reply->inventory);
      if (!reply) nodes[i].inventory = fail(reply.error());
      nodes[i].is_down = !reply && is_down(nodes[i].node_id);
    };
    co_await for_each_concurrently(nodes.size(), kConcurrentSurveys, survey);
    co_return nodes;
  }

  bool is_down(const std::string& node_id) const {
    const Store* store = context_.documents.store();
    return store && store->node(node_id) && store->node(node_id)->state == NodeState::kDown;
  }

  void upload_stored_images(const std::vector<NodeSurveyResult>& nodes) {
    for (size_t index = 0; index < plan_.manifest.items.size(); ++index) {
      const BackupItem& item = plan_.manifest.items[index];
      const auto node = std::ranges::find(nodes, item.node_id, &NodeSurveyResult::node_id);
      if (item.kind != BackupKind::kImage || node == nodes.end() || !node->inventory) continue;
      if (std::ranges::count(plan_.uploads[item.node_id], index) == 0)
        plan_.uploads[item.node_id].push_back(index);
    }
  }

  // Two nodes may upload versions of one image, and must not both create its repository.
  Task<Result<>> prepare_repositories() {
    std::set<std::string> shared;
    for (const auto& [node_id, indices] : plan_.uploads)
      for (const size_t index : indices) {
        BackupItem& item = plan_.manifest.items[index];
        item.repository = archive_.repository_name(item);
        if (item.kind == BackupKind::kImage) shared.insert(item.repository);
      }
    for (const std::string& name : shared) {
      Repository repository = archive_.repository(name);
      // The upload fails for the same reason, and reports it.
      (void)co_await repository.create_if_missing();
    }
    co_return check_not_cancelled();
  }

  Task<void> upload_from(std::string node_id, std::vector<size_t> indices, PreviousCopies previous_copies) {
    NodeRequest request{.operation = "upload",
                        .service_labels = service_labels_,
                        .target = archive_.target(),
                        .writer = archive_.writer()};
    std::map<uint64_t, size_t> awaited;
    for (const size_t index : indices) {
      Transfer transfer{plan_.manifest.items[index]};
      transfer.password = archive_.access(transfer.item.repository).password;
      if (previous_copies == PreviousCopies::kDistrust) transfer.item.copy = {};
      awaited[request.transfers.size()] = index;
      request.transfers.push_back(std::move(transfer));
    }
    const SendReply record = [&](NodeReply reply) -> Task<Result<>> {
      const auto entry = awaited.extract(reply.index);
      if (entry.empty()) co_return fail(Code::kInvalid, "the node has sent an unexpected reply");
      record_upload(plan_.manifest.items[entry.mapped()], std::move(reply));
      co_return Result<>{};
    };
    const auto called = co_await context_.nodes.call(node_id, std::move(request), record, archive_.cancel());
    for (const auto& [position, index] : awaited)
      record_upload(plan_.manifest.items[index],
                    {.error = called ? "its upload has ended early" : called.error().message});
  }

  void record_upload(BackupItem& item, NodeReply reply) {
    if (reply.error.empty() && !is_snapshot_id(reply.copy.snapshot))
      reply.error = "the node has named no snapshot";
    if (reply.error.empty()) {
      item.copy = std::move(reply.copy);
      item.copy.warning = to_utf8(item.copy.warning.substr(0, kMaxNodeTextBytes));
    } else {
      item.error = to_utf8(reply.error.substr(0, kMaxNodeTextBytes));
      plan_.manifest.gaps.push_back({item.node_id, item.node, is_down(item.node_id),
                                     fmt::format("{} on {}: {}", item.description(), item.node, item.error)});
    }
    ++finished_count_;
    finished_bytes_ += item.copy.size_bytes;
    report_progress();
  }

  void report_progress() const {
    report_(fmt::format("uploading: {} of {} items ({}) are done", finished_count_, upload_count_,
                        human_size(static_cast<double>(finished_bytes_))));
  }

  const BackupContext& context_;
  BackupArchive& archive_;
  const ReportActivity report_;
  ServiceLabels service_labels_;
  BackupPlan plan_;
  size_t upload_count_ = 0, finished_count_ = 0;
  int64_t finished_bytes_ = 0;
};

}  // namespace

Task<Result<BackupManifest>> take_backup(const BackupContext& context, BackupSettings settings,
                                         BackupArchive& archive, PreviousCopies previous_copies,
                                         ReportActivity report) {
  BackupRun run(context, archive, std::move(report));
  co_return co_await run.run(std::move(settings), previous_copies);
}

}  // namespace panal
