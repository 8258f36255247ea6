#include "recovery/restore/item_restore.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/terminal_text.h"
#include "recovery/restore/node_calls.h"
#include "recovery/restore/overlaps.h"
#include "swarm/volumes/mounts.h"

namespace panal {

ItemDecision describe_restore(const BackupItem& item, const std::string& node_id, const NodeReply& reply) {
  return {.item_id = item.id,
          .snapshot = item.copy.snapshot,
          .node_id = node_id,
          .origin = reply.origin,
          .saved_as = reply.saved_as,
          .saved_origin = reply.saved_origin,
          .kind = item.kind,
          .name = item.name};
}

static std::string describe_damage(const std::string& name, std::vector<std::string> files) {
  constexpr size_t kMaxNamedFiles = 20;
  const size_t count = files.size();
  files.resize(std::min(count, kMaxNamedFiles));
  for (std::string& file : files) file = escape_control_characters(limit_node_text(file));
  return fmt::format("{} now lacks {} that {} damaged in this backup: {}{}", name,
                     count == 1 ? "a file" : fmt::format("{} files", count), count == 1 ? "is" : "are",
                     join(files, ", "), count > files.size() ? " and more" : "");
}

Result<> ItemRestore::check_is_intact() const {
  if (damage_.empty()) return {};
  std::string text = join(damage_, "; ") + ". The other files are restored, and --at selects another backup";
  for (const VolumeRestoreResult& item : result.items)
    if (!item.saved_as.empty())
      text += fmt::format(". The previous data of {} is kept as {}", item.name, item.saved_as);
  return fail(Code::kInternal, text);
}

Task<Result<>> ItemRestore::download(std::vector<BackupItem> items, std::string node_id,
                                     NodeRequest request) {
  request.is_manual = true;
  // A replacement leaves the other items below its directory in place.
  request.is_covered = std::ranges::any_of(restored, [&](const BackupItem& outer) {
    return covers(outer, items.front()) &&
           !(request.replaces_data && items.front().host_path().starts_with(outer.host_path() + "/"));
  });
  for (const BackupItem& inner : restored)
    if (std::string path = nested_path(inner, items.front()); !path.empty())
      request.nested_paths.push_back(std::move(path));
  const std::vector<std::string> nested = request.nested_paths;
  const Store* store = context_.objects.store();
  const std::string node = store ? node_name(*store, node_id) : context_.hostname;
  const auto reply = co_await restore_items_on(context_, archive_, node_id, items, std::move(request));
  if (!reply)
    co_return fail(wrap(fmt::format("{}restore {} on {}", describe_progress(), items.front().name, node),
                        reply.error()));

  if (!reply->damaged_files.empty()) {
    damage_.push_back(describe_damage(items.front().name, reply->damaged_files));
    // New backups would otherwise go on using the damaged data. The monthly check follows after a failure.
    (void)co_await context_.objects.edit<BackupSettings>([this](BackupSettings& settings) -> Result<> {
      if (settings.target.url != archive_.target().url) return {};
      settings.check_percent = 100;
      ++settings.requested_check;
      return {};
    });
  }
  for (const std::string& path : reply->kept_paths)
    if (std::ranges::count(nested, path) == 0)
      result.notes.push_back(fmt::format("{}/{} is another mount, and has stayed as it was",
                                         items.front().host_path(), limit_node_text(path)));
  for (const BackupItem& item : items) {
    restored.push_back(item);
    // A node that has the image of a digest has exactly what the backup has.
    if (reply->has_kept_original && item.kind == BackupKind::kImage && item.name.contains('@')) continue;
    if (reply->has_kept_original || item.is_definition)
      result.notes.push_back(fmt::format("{} on {} {}", item.description(), node,
                                         item.is_definition ? "has its options, but no data from the backup"
                                                            : "is still there, so the backup was not used"));
    else
      result.items.push_back({item.name, node, item.copy.time, reply->saved_as, reply->warning});
    if (!reply->has_kept_original && !item.copy.flaw.empty())
      result.notes.push_back(fmt::format("the copy of {} is not whole: {}", item.name, item.error));
  }
  std::vector<ItemDecision> decisions;
  for (const BackupItem& item : items) {
    if (item.id.empty() || has_live_source(item, node_id)) continue;
    decisions.push_back(describe_restore(item, node_id, *reply));
    if (items.size() > 1) decisions.back().origin = find_volume_origin(item.name);
  }
  if (decisions.empty()) co_return Result<>{};
  // After a failure, the backups only keep the old record, too.
  (void)co_await context_.objects.edit_all([&](ObjectEdit& edit) -> Result<> {
    TRY(const auto settings, edit.get<BackupSettings>());
    if (settings.target.url == archive_.target().url) add_decisions(edit, decisions);
    return {};
  });
  co_return Result<>{};
}

DataOrigin ItemRestore::find_volume_origin(const std::string& name) const {
  if (const Store* store = context_.objects.store())
    return store->volume_by_name(name) ? DataOrigin{store->volume_by_name(name)->meta.created} : DataOrigin{};
  const auto volume = context_.engine.volumes.find(name);
  return volume ? DataOrigin{(*volume)->created} : DataOrigin{};
}

bool ItemRestore::has_live_source(const BackupItem& item, const std::string& node_id) const {
  const Node* source = context_.objects.store() ? context_.objects.store()->node(item.node_id) : nullptr;
  return item.is_per_node() && !item.has_vanished() && node_id != item.node_id && source &&
         source->state == NodeState::kReady;
}

std::string ItemRestore::describe_progress() const {
  std::string text;
  for (const VolumeRestoreResult& item : result.items) text += item.name + " is restored; ";
  return text;
}

}  // namespace panal
