#include "recovery/backups/backup_run.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "node/image_gc/copy_plan.h"
#include "recovery/backups/plan.h"
#include "recovery/state/swarm_backup.h"
#include "store/document_form.h"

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
    for (const char* key : {kBackupLabel, kBackupBindsLabel, kBackupMaxPauseLabel})
      if (const auto label = service.spec.labels.find(key); label != service.spec.labels.end())
        found[service.spec.name].insert(*label);
  return found;
}

class BackupRun {
 public:
  BackupRun(const BackupContext& context, BackupArchive& archive, ReportActivity report)
      : context_(context), archive_(archive), report_(std::move(report)) {}

  Task<Result<BackupManifest>> run(BackupSettings settings, std::vector<std::string> damaged_repositories) {
    pauses_writers_ = settings.pauses_writers;
    CO_TRY(const BackupManifest previous, co_await read_previous(std::move(settings)));
    // The order of the backups must not depend on the clock.
    const WallTime time = std::max(context_.loop.wall_now(), previous.time + 1ms);
    const std::vector<NodeSurveyResult> nodes = co_await survey_nodes();
    CO_TRYV(check_not_cancelled());

    const Store* store = context_.objects.store();
    std::string swarm = store ? encode_swarm_backup(*store, context_.swarm.membership(), time) : "";
    plan_ = plan_backup(store, nodes, previous);
    plan_.manifest.time = time;
    plan_.manifest.has_swarm = store != nullptr;
    if (!store) plan_.manifest.documents = objects_to_documents(context_.objects.table());
    plan_.manifest.retired_repositories = previous.retired_repositories;
    for (std::string& name : damaged_repositories)
      if (!is_retired(name)) plan_.manifest.retired_repositories.push_back(std::move(name));
    co_await confirm_reused_copies(nodes);
    CO_TRYV(co_await prepare_repositories());

    const std::vector<std::pair<std::string, std::vector<size_t>>> uploads(plan_.uploads.begin(),
                                                                           plan_.uploads.end());
    for (const auto& [node_id, indices] : uploads) upload_count_ += indices.size();
    report_progress();
    co_await for_each_concurrently(uploads.size(), kConcurrentUploads, [&](size_t i) {
      return upload_from(uploads[i].first, uploads[i].second);
    });
    CO_TRYV(check_not_cancelled());
    // An upload may have failed because the target hangs, and only list() gives up on that.
    if (has_failed_upload_) CO_TRYV(co_await archive_.list());
    CO_TRY(plan_.manifest.id, co_await archive_.add(plan_.manifest, std::move(swarm)));
    co_return std::move(plan_.manifest);
  }

 private:
  Result<> check_not_cancelled() const {
    if (archive_.cancel()->is_cancelled()) return fail(Code::kCancelled, "the backup was interrupted");
    return context_.objects.check_is_leader();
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
    if (const Store* store = context_.objects.store()) {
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
    const Store* store = context_.objects.store();
    return store && store->node(node_id) && store->node(node_id)->state == NodeState::kDown;
  }

  // A copy that the backup lists without an upload, such as an image's, may have been lost meanwhile.
  Task<void> confirm_reused_copies(const std::vector<NodeSurveyResult>& nodes) {
    std::set<size_t> uploaded;
    for (const auto& [node_id, indices] : plan_.uploads) uploaded.insert(indices.begin(), indices.end());
    for (size_t index = 0; index < plan_.manifest.items.size(); ++index) {
      BackupItem& item = plan_.manifest.items[index];
      if (uploaded.contains(index) || !item.error.empty()) continue;
      Repository repository = archive_.repository(item.repository);
      Result<> confirmed = fail(Code::kInternal, "a check has found damage in its repository");
      if (!is_retired(item.repository)) confirmed = co_await repository.find({item.copy.snapshot});
      if (confirmed) continue;
      const auto node = std::ranges::find(nodes, item.node_id, &NodeSurveyResult::node_id);
      if (node != nodes.end() && node->inventory)
        plan_.uploads[item.node_id].push_back(index);
      else
        record_gap(item, confirmed.error().message);
    }
  }

  bool is_retired(const std::string& repository) const {
    return std::ranges::count(plan_.manifest.retired_repositories, repository) > 0;
  }

  std::string repository_for(const BackupItem& item) const {
    const std::string first = archive_.repository_name(item);
    std::string name = first;
    for (int generation = 2; is_retired(name); ++generation) name = fmt::format("{}-{}", first, generation);
    return name;
  }

  // Two nodes may upload versions of one image, and must not both create its repository.
  Task<Result<>> prepare_repositories() {
    std::set<std::string> shared;
    for (const auto& [node_id, indices] : plan_.uploads)
      for (const size_t index : indices) {
        BackupItem& item = plan_.manifest.items[index];
        if (item.copy.snapshot.empty()) item.repository = repository_for(item);
        if (item.kind == BackupKind::kImage) shared.insert(repository_for(item));
      }
    for (const std::string& name : shared) {
      Repository repository = archive_.repository(name);
      // The upload fails for the same reason, and reports it.
      (void)co_await repository.create_if_missing();
    }
    co_return check_not_cancelled();
  }

  Task<void> upload_from(std::string node_id, std::vector<size_t> indices) {
    NodeRequest request{.operation = "upload",
                        .service_labels = service_labels_,
                        .target = archive_.target(),
                        .writer = archive_.writer(),
                        .pauses_writers = pauses_writers_};
    std::map<uint64_t, size_t> awaited;
    for (const size_t index : indices) {
      Transfer transfer{plan_.manifest.items[index]};
      transfer.item.repository = repository_for(transfer.item);
      transfer.password = archive_.access(transfer.item.repository).password;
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
      item.repository = repository_for(item);
      item.copy = std::move(reply.copy);
      item.copy.warning = to_utf8(item.copy.warning.substr(0, kMaxNodeTextBytes));
    } else {
      has_failed_upload_ = true;
      record_gap(item, reply.error);
    }
    ++finished_count_;
    finished_bytes_ += item.copy.size_bytes;
    report_progress();
  }

  void record_gap(BackupItem& item, const std::string& error) {
    item.error = to_utf8(error.substr(0, kMaxNodeTextBytes));
    plan_.manifest.gaps.push_back({item.node_id, item.node, is_down(item.node_id),
                                   fmt::format("{} on {}: {}", item.description(), item.node, item.error)});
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
  bool has_failed_upload_ = false, pauses_writers_ = false;
};

}  // namespace

Task<Result<BackupManifest>> take_backup(const BackupContext& context, BackupSettings settings,
                                         BackupArchive& archive,
                                         std::vector<std::string> damaged_repositories,
                                         ReportActivity report) {
  BackupRun run(context, archive, std::move(report));
  co_return co_await run.run(std::move(settings), std::move(damaged_repositories));
}

}  // namespace panal
