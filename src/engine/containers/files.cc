// Reads, writes and compares a container's files through a helper process. The root file system of a stopped
// container stays mounted while a file operation uses it. The container is not locked meanwhile, so that a
// slow client blocks no other command.
#include "base/fd.h"
#include "base/log.h"
#include "engine/containers/containers.h"
#include "engine/containers/init_layer.h"
#include "engine/containers/network_owner.h"

namespace panal {

static constexpr Duration kFileOperationTimeout = 10s;  // how long a removal waits

struct Containers::RootUse final : RootfsLease {
  Containers& owner;
  LivePtr live;
  RootUse(Containers& o, LivePtr l) : owner(o), live(std::move(l)) { live->file_operations.insert(this); }
  ~RootUse() override {
    live->file_operations.erase(this);
    live->changed.notify(owner.loop_);
    if (live->file_operations.empty() && !owner.stopping_) owner.scope_.spawn(owner.unmount_unused(live));
  }
};

Task<void> Containers::unmount_unused(LivePtr live) {
  if (is_up(live->record.state.phase) && !live->mutex.locked()) co_return;
  {
    auto lock = co_await live->mutex.lock(loop_);
    if (is_up(live->record.state.phase) || live->removed || !live->file_operations.empty()) co_return;
    co_await tear_down_mounts(live->record);
    if (auto unmounted = co_await layers_.unmount_rootfs(rootfs(live->record)); !unmounted)
      log::warn("msg=\"failed to unmount the container's filesystem\" container={} error=\"{}\"",
                live->record.id, unmounted.error().message);
  }
  live->changed.notify(loop_);  // waiters also check the mutex
}

// Waits for the file operations before a removal, and then cancels those that remain. Requires the mutex.
Task<void> Containers::cancel_file_operations(LivePtr live) {
  const MonoTime deadline = loop_.now() + kFileOperationTimeout;
  while (!live->file_operations.empty() && loop_.now() < deadline)
    (void)co_await live->changed.wait(loop_, deadline - loop_.now());
  for (RootfsLease* use : live->file_operations)
    if (use->stop) use->stop();
  const MonoTime end = loop_.now() + kFileOperationTimeout;
  while (!live->file_operations.empty() && loop_.now() < end)
    (void)co_await live->changed.wait(loop_, end - loop_.now());
}

static std::vector<std::string> layer_dirs(const LayerStore& layers, const std::vector<int64_t>& numbers) {
  std::vector<std::string> out;
  for (const int64_t number : numbers) out.push_back(layers.layer_dir(number));
  return out;
}

Result<std::vector<int64_t>> Containers::layer_numbers(const std::vector<std::string>& chain_ids) const {
  std::vector<int64_t> out;
  for (const auto& chain : chain_ids) {
    const Layer* layer = images_.layer(chain);
    if (!layer) return fail(Code::kInternal, "layer " + chain + " of the container's image is missing");
    out.push_back(layer->number);
  }
  return out;
}

Task<Result<>> Containers::mount_rootfs(LivePtr live, LayerStore::Durability lasts) {
  const Container& c = live->record;
  CO_TRY(auto numbers, layer_numbers(c.layers));
  if (live->init_layer)
    CO_TRYV(link_init_layer(settings_.init_layers_dir, layer_dirs(layers_, numbers), rootfs(c)));
  co_return co_await layers_.mount_rootfs(rootfs(c), std::move(numbers), lasts, id_mapping(c));
}

Task<Result<>> Containers::populate_volumes(LivePtr live) {
  const Container& c = live->record;
  bool populated = false;
  for (const auto& m : c.mounts) {
    if (!m.copy_up) continue;
    CO_TRYV(co_await layers_.copy_up(rootfs(c) + "/merged", m.destination,
                                     m.subpath.empty() ? m.source : subpath_mount(c, m)));
    populated = true;
  }
  if (!populated) co_return Result<>{};
  co_return records_.update(live, [](Container& record) {
    for (auto& m : record.mounts) m.copy_up = false;
  });
}

Task<Result<RootfsView>> Containers::open_tree(LivePtr live, WithMounts mounts) {
  const Container& c = live->record;
  RootfsView tree;
  if (is_up(c.state.phase) && !live->mutex.locked()) {
    tree.lease = std::make_shared<RootUse>(*this, live);
  } else {
    auto lock = co_await live->mutex.lock(loop_);
    if (live->removed) co_return fail(Code::kConflict, "container " + c.id + " has been removed");
    if (c.state.phase == Phase::kRemoving || c.state.phase == Phase::kDead)
      co_return fail(Code::kConflict,
                     "container " + c.id + " is marked for removal and its files cannot be used");
    tree.lease = std::make_shared<RootUse>(*this, live);
    CO_TRYV(co_await mount_rootfs(live, LayerStore::Durability::kDurable));
    CO_TRYV(co_await set_up_mounts(c));
    CO_TRYV(co_await populate_volumes(live));
    lock.release();
    live->changed.notify(loop_);
  }
  tree.root = rootfs(c) + "/merged";
  if (uses_user_namespace(c)) set_tree_user_namespace(c, tree);
  if (mounts == WithMounts::kNo) co_return tree;
  tree.read_only = c.host.readonly_rootfs;
  std::set<std::string> destinations;
  for (const auto& m : c.mounts) {
    destinations.insert(m.destination);
    if (m.type != "tmpfs")
      tree.mounts.push_back({!m.subpath.empty() ? subpath_mount(c, m) : m.source, m.destination, !m.rw});
  }
  for (const char* name : {"hosts", "hostname", "resolv.conf"}) {
    const std::string target = std::string("/etc/") + name, file = dir(network_owner(*this, c)) + "/" + name;
    if (!destinations.contains(target) && exists(file))
      tree.mounts.push_back({file, target, c.host.readonly_rootfs});
  }
  co_return tree;
}

Task<Result<std::string>> Containers::stat_path(LivePtr live, std::string path) {
  CO_TRY(RootfsView tree, co_await open_tree(live, WithMounts::kYes));
  tree.read_only = true;
  co_return co_await files_.stat(std::move(tree), std::move(path));
}

Task<Result<>> Containers::read_path(LivePtr live, std::string path,
                                     std::function<Task<Result<>>(std::string stat)> begin, Sink sink) {
  CO_TRY(RootfsView tree, co_await open_tree(live, WithMounts::kYes));
  tree.read_only = true;
  const auto begin_and_emit = [this, live, &begin](std::string stat) {
    emit_event(live->record, "archive-path");
    return begin(std::move(stat));
  };
  co_return co_await files_.read_archive(std::move(tree), std::move(path), begin_and_emit, std::move(sink));
}

Task<Result<>> Containers::write_path(LivePtr live, std::string path, bool keep_kinds, FileOwner owner,
                                      Source source) {
  CO_TRY(RootfsView tree, co_await open_tree(live, WithMounts::kYes));
  ExtractOptions options;
  options.no_overwrite_dir_non_dir = keep_kinds;
  const std::string& user = live->record.config.user;
  if (owner == FileOwner::kContainerUser && !user.empty()) {
    auto passwd = layers_.read_in_root(tree.root, "/etc/passwd"),
         group = layers_.read_in_root(tree.root, "/etc/group");
    CO_TRY(const ResolvedUser resolved, resolve_user(user, {}, passwd.value_or(""), group.value_or("")));
    options.owner = {resolved.uid, resolved.gid};
  }
  CO_TRYV(co_await files_.extract_archive(std::move(tree), std::move(path), options, std::move(source)));
  emit_event(live->record, "extract-to-dir");
  co_return Result<>{};
}

Task<Result<>> Containers::export_root(LivePtr live, Sink sink) {
  const Phase phase = live->record.state.phase;
  if (phase == Phase::kDead)
    co_return fail(Code::kConflict, "You cannot export container " + live->record.id + " which is Dead");
  if (phase == Phase::kRemoving)
    co_return fail(Code::kConflict,
                   "You cannot export container " + live->record.id + " which is being removed");
  CO_TRY(RootfsView tree, co_await open_tree(live, WithMounts::kNo));
  tree.read_only = true;
  CO_TRYV(co_await files_.export_rootfs(std::move(tree), std::move(sink)));
  emit_event(live->record, "export");
  co_return Result<>{};
}

Task<Result<>> Containers::export_layer(LivePtr live, PauseMode pause_mode, Sink sink,
                                        std::optional<int64_t> epoch) {
  const std::string upper = rootfs(live->record) + "/diff";
  if (live->record.state.phase == Phase::kDead || live->record.state.phase == Phase::kRemoving)
    co_return fail(Code::kConflict,
                   "You cannot commit container " + live->record.id + " which is being removed");
  if (!exists(upper)) co_return Result<>{};
  bool paused = pause_mode == PauseMode::kYes && live->record.state.phase == Phase::kRunning;
  if (paused)
    if (auto frozen = co_await pause(live, PauseReason::kCommit); !frozen) {
      if (runtime_.process_start_time(live->record.state.pid) == live->record.state.pid_start)
        co_return frozen;
      paused = false;  // it has exited
    }
  auto result = co_await files_.export_layer(upper, epoch, std::move(sink));
  if (paused) (void)co_await unpause(live);
  co_return result;
}

Task<Result<>> Containers::changes(LivePtr live, Sink sink) {
  const std::string upper = rootfs(live->record) + "/diff";
  if (!exists(upper)) co_return co_await sink("null\n");  // never started
  CO_TRY(const auto numbers, layer_numbers(live->record.layers));
  std::vector<std::string> layers = layer_dirs(layers_, numbers);
  if (const std::string init = init_layer_link(rootfs(live->record)); exists(init)) layers.push_back(init);
  co_return co_await files_.list_changes(upper, std::move(layers), std::move(sink));
}

}  // namespace panal
