#include "recovery/backups/backup_run.h"

#include <fmt/core.h>

#include <algorithm>

#include "doctor/causes.h"
#include "recovery/backups/content_check.h"
#include "recovery/backups/item_records.h"
#include "recovery/backups/loss_report.h"
#include "recovery/backups/retention.h"
#include "recovery/backups/survey.h"
#include "recovery/node/project_files.h"
#include "recovery/state/swarm_backup.h"
#include "recovery/storage/history.h"
#include "store/document_form.h"

namespace panal {
namespace {

constexpr size_t kConcurrentUploads = 8;

class BackupRun {
 public:
  BackupRun(const BackupContext& context, BackupSettings settings, BackupArchive& archive,
            ReportActivity report, BackupOutcome& outcome)
      : context_(context),
        settings_(std::move(settings)),
        archive_(archive),
        report_(std::move(report)),
        outcome_(outcome) {}

  Task<Result<BackupManifest>> run(BackupOrder order) {
    const std::vector<BackupSummary>& backups = order.backups;
    BackupManifest previous;
    if (const BackupSummary* newest = find_newest_own(backups)) {
      CO_TRY(previous, co_await archive_.read_manifest(newest->id));
    }
    previous_id_ = previous.id;
    const std::vector<BackupItem> listed = previous.items;
    auto forgotten = apply_decisions(order.decisions, context_.objects.store(), previous);
    const WallTime time = context_.loop.wall_now();
    const NodeRequest list_request = make_list_request(context_, settings_);
    service_labels_ = list_request.service_labels;
    const auto nodes = co_await survey_nodes(context_, list_request, previous.items, std::move(forgotten),
                                             archive_.cancel());
    CO_TRYV(check_not_cancelled());

    const Store* store = context_.objects.store();
    std::string swarm = store ? encode_swarm_backup(*store, context_.swarm.membership(), time) : "";
    plan_ = plan_backup(store, nodes, previous);
    plan_.manifest.time = time;
    std::vector<HomeReleases> releases;  // as in the swarm's state, by the index of the node
    releases.reserve(plan_.manifest.nodes.size());
    for (const BackupNode& node : plan_.manifest.nodes)
      releases.push_back(store ? list_home_releases(*store, node) : HomeReleases());
    plan_.manifest.sequence = backups.empty() ? 1 : backups.back().sequence + 1;
    if (const BackupSummary* other = find_other_writer(backups)) plan_.manifest.other_writer = other->writer;
    if (!store) plan_.manifest.documents = objects_to_documents(context_.objects.table());
    plan_.manifest.retired_repositories = previous.retired_repositories;
    for (std::string& name : order.damaged_repositories)
      if (!is_retired(name)) plan_.manifest.retired_repositories.push_back(std::move(name));
    plan_.manifest.is_manual = order.is_manual;
    if (!order.is_manual) keep_first_passes();
    co_await for_each_concurrently(releases.size(), kConcurrentUploads, [&](size_t i) {
      return upload_project_files_of(plan_.manifest.nodes[i], std::move(releases[i]), previous);
    });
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
    const std::vector<size_t> continued =
        co_await find_continued_items(context_, archive_, previous, plan_.manifest);
    supersede_items(continued, plan_.manifest);
    for (BackupItem& item : plan_.manifest.items)
      if (item.id.empty()) item.id = hex(context_.entropy.bytes(kItemIdLength / 2));
    if (drops_final_copy(listed, plan_.manifest)) plan_.manifest.final_backup = previous_id_;
    auto id = co_await archive_.add(plan_.manifest, std::move(swarm));
    if (!id && id.error().is(kTargetFull)) {
      outcome_.full_repositories.insert(kIndexRepository);
      for (const auto& [index, name] : repositories_) outcome_.full_repositories.insert(name);
    }
    CO_TRY(plan_.manifest.id, std::move(id));
    co_return std::move(plan_.manifest);
  }

 private:
  Result<> check_not_cancelled() const {
    if (archive_.cancel()->is_cancelled()) return fail(Code::kCancelled, "the backup was interrupted");
    return context_.objects.check_is_leader();
  }

  void keep_first_passes() {
    for (auto& [node_id, indices] : plan_.uploads) {
      const auto kept = std::ranges::stable_partition(indices, [this](size_t index) {
        return !is_recent_first_pass(plan_.manifest.items[index].copy, settings_, plan_.manifest.time);
      });
      for (const size_t index : kept) record_flaw(index);
      indices.erase(kept.begin(), kept.end());
    }
    std::erase_if(plan_.uploads, [](const auto& entry) { return entry.second.empty(); });
  }

  // A copy that the backup lists without an upload, such as an image's, may have been lost meanwhile.
  Task<void> confirm_reused_copies(const std::vector<NodeSurveyResult>& nodes) {
    std::set<size_t> uploaded;
    for (const auto& [node_id, indices] : plan_.uploads) uploaded.insert(indices.begin(), indices.end());
    for (size_t index = 0; index < plan_.manifest.items.size(); ++index) {
      BackupItem& item = plan_.manifest.items[index];
      if (uploaded.contains(index) || !item.error.empty() || item.has_vanished()) continue;
      Repository repository = archive_.repository(item.repository);
      Result<> confirmed = fail(Code::kInternal, "a check has found damage in its repository");
      if (!is_retired(item.repository)) confirmed = co_await repository.find({item.copy.snapshot});
      if (confirmed) continue;
      const auto node = std::ranges::find(nodes, item.node_id, &NodeSurveyResult::node_id);
      if (node != nodes.end() && node->inventory)
        plan_.uploads[item.node_id].push_back(index);
      else
        record_gap(index, confirmed.error().message);
    }
  }

  bool is_retired(const std::string& repository) const {
    return std::ranges::count(plan_.manifest.retired_repositories, repository) > 0;
  }

  // An item keeps its repository when it moves to another node, so `taken` may have a new item's first name.
  std::string choose_repository(const BackupItem& item, const std::set<std::string>& taken) const {
    if (!item.repository.empty() && !is_retired(item.repository)) return item.repository;
    const std::string first = archive_.repository_name(item);
    std::string name = first;
    for (int generation = 2; is_retired(name) || taken.contains(name); ++generation)
      name = fmt::format("{}-{}", first, generation);
    return name;
  }

  // Two nodes may upload versions of one image, and must not both create its repository.
  Task<Result<>> prepare_repositories() {
    std::set<std::string> shared, taken;
    for (const BackupItem& item : plan_.manifest.items)
      if (item.kind != BackupKind::kImage && !item.has_vanished()) taken.insert(item.repository);
    for (const auto& [node_id, indices] : plan_.uploads)
      for (const size_t index : indices) {
        BackupItem& item = plan_.manifest.items[index];
        const std::string& name = repositories_[index] = choose_repository(item, taken);
        if (!item.has_copy()) item.repository = name;
        if (item.kind == BackupKind::kImage) shared.insert(name);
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
                        .writer = archive_.host_name(),
                        .pauses_writers = settings_.pauses_writers};
    std::map<uint64_t, size_t> awaited;
    for (const size_t index : indices) {
      Transfer transfer{plan_.manifest.items[index]};
      if (plan_.reads_all_files(index, repositories_.at(index))) transfer.item.copy = {};
      transfer.item.repository = repositories_.at(index);
      transfer.password = archive_.access(transfer.item.repository).password;
      awaited[request.transfers.size()] = index;
      request.transfers.push_back(std::move(transfer));
    }
    const SendReply record = [&](NodeReply reply) -> Task<Result<>> {
      const auto entry = awaited.extract(reply.index);
      if (entry.empty()) co_return fail(Code::kInvalid, "the node has sent an unexpected reply");
      record_upload(entry.mapped(), std::move(reply));
      co_return Result<>{};
    };
    const auto called = co_await context_.nodes.call(node_id, std::move(request), record, archive_.cancel());
    for (const auto& [position, index] : awaited) {
      outcome_.busy_repositories.insert(repositories_.at(index));
      record_upload(index, {.error = called ? "its upload has ended early" : called.error().message});
    }
  }

  // A node keeps the last release of a removed project, so its copies go on once it has had one.
  Task<void> upload_project_files_of(BackupNode& node, HomeReleases releases,
                                     const BackupManifest& previous) {
    const auto earlier = std::ranges::find(previous.nodes, node.id, &BackupNode::id);
    BackupItem files = earlier == previous.nodes.end() ? BackupItem() : find_project_files(*earlier);
    if (node.is_absent || (releases.empty() && !files.has_copy())) co_return;
    BackupItem next{.kind = BackupKind::kBind,
                    .name = "project-state",
                    .repository = name_project_files(node),
                    .id = name_project_files(node)};
    for (int generation = 2; is_retired(next.repository); ++generation)
      next.repository = fmt::format("{}-{}", name_project_files(node), generation);
    if (next.repository == files.repository) next.copy = files.copy;

    NodeRequest request{.operation = kUploadProjectFiles,
                        .target = archive_.target(),
                        .writer = archive_.host_name(),
                        .transfers = {{next, archive_.access(next.repository).password}},
                        .releases = std::move(releases)};
    const auto asked = co_await context_.nodes.ask(node.id, std::move(request), archive_.cancel());
    NodeReply reply = asked ? *asked : NodeReply{.error = asked.error().message};
    if (!asked && asked.error().code == Code::kUnsupported)
      reply = {.notes = {"the files of its projects outside their mounts: upgrade the node"}};
    else if (!asked)
      outcome_.busy_repositories.insert(next.repository);
    for (const std::string& text : reply.notes)
      if (plan_.manifest.uncovered.size() < kMaxBackupItems)
        plan_.manifest.uncovered.push_back(node.name + ": " + limit_node_text(text));

    if (!reply.error.empty()) {
      has_failed_upload_ = true;
      if (reply.is_target_full) outcome_.full_repositories.insert(next.repository);
      plan_.manifest.gaps.push_back(
          {node.id, node.name, /*is_node_down=*/false,
           fmt::format("the files of the projects on {}: {}", node.name, limit_node_text(reply.error))});
    } else if (is_snapshot_id(reply.copy.snapshot)) {
      outcome_.has_lost_copies |= reply.copy.has_lost_predecessor;
      files = next;
      files.copy = {reply.copy.snapshot, reply.copy.time, reply.copy.size_bytes, reply.copy.added_bytes};
    }
    if (files.has_copy()) set_project_files(node, files);
  }

  void record_upload(size_t index, NodeReply reply) {
    reply.copy.flaw = limit_node_text(reply.copy.flaw);
    const bool has_flaw = !reply.copy.flaw.empty();
    if (has_flaw) reply.error.clear();
    if (reply.error.empty() && !is_snapshot_id(reply.copy.snapshot))
      reply.error = "the node has named no snapshot";
    if (reply.error.empty()) {
      outcome_.has_lost_copies |= std::exchange(reply.copy.has_lost_predecessor, false);
      reply.copy.warning = limit_node_text(reply.copy.warning);
      if (const BackupItem& item = plan_.manifest.items[index]; !reply.warning.empty())
        plan_.manifest.uncovered.push_back(
            fmt::format("in {} on {}, {}", item.description(), item.node, limit_node_text(reply.warning)));
      reply.copy.whole_backup = has_flaw ? find_whole_backup(plan_.manifest.items[index], previous_id_) : "";
      plan_.record_copy(index, repositories_.at(index), std::move(reply.copy));
      if (has_flaw) record_flaw(index);
    } else {
      has_failed_upload_ = true;
      if (reply.is_target_full) outcome_.full_repositories.insert(repositories_.at(index));
      record_gap(index, reply.error);
    }
    ++finished_count_;
    finished_bytes_ += plan_.manifest.items[index].copy.size_bytes;
    report_progress();
  }

  void record_gap(size_t index, const std::string& error) {
    const Store* store = context_.objects.store();
    plan_.record_gap(index, limit_node_text(error),
                     store && is_node_down(*store, plan_.manifest.items[index].node_id));
  }

  void record_flaw(size_t index) {
    const BackupCopy& copy = plan_.manifest.items[index].copy;
    std::string error = copy.flaw;
    if (copy.is_first_pass) error += "; its copy was read live, and is doubtful";
    if (!copy.whole_backup.empty()) error += "; backup " + copy.whole_backup + " keeps its last whole copy";
    plan_.record_gap(index, std::move(error), /*is_node_down=*/false);
    plan_.manifest.gaps.back().has_flawed_copy = true;
  }

  void report_progress() const {
    report_(fmt::format("uploading: {} of {} items ({}) are done", finished_count_, upload_count_,
                        human_size(static_cast<double>(finished_bytes_))));
  }

  const BackupContext& context_;
  const BackupSettings settings_;
  BackupArchive& archive_;
  const ReportActivity report_;
  BackupOutcome& outcome_;
  std::map<size_t, std::string> repositories_;  // of the uploads, by the index of the item
  ServiceLabels service_labels_;
  std::string previous_id_;
  BackupPlan plan_;
  size_t upload_count_ = 0, finished_count_ = 0;
  int64_t finished_bytes_ = 0;
  bool has_failed_upload_ = false;
};

}  // namespace

Task<BackupOutcome> take_backup(const BackupContext& context, BackupSettings settings, BackupArchive& archive,
                                BackupOrder order, ReportActivity report) {
  BackupOutcome outcome;
  BackupRun run(context, std::move(settings), archive, std::move(report), outcome);
  outcome.manifest = co_await run.run(std::move(order));
  co_return outcome;
}

}  // namespace panal
