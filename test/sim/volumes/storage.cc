#include "sim/volumes/storage.h"

#include "agent/volumes/copy_json.h"
#include "agent/volumes/decisions.h"

namespace panal::volume_sim {

static constexpr int64_t kRowBytes = 1'000'000;
static constexpr int64_t kDiskBytes = 100'000'000'000;

static std::unexpected<Error> missing(const std::string& what) {
  return fail(Code::kNotFound, what + " does not exist");
}
static std::unexpected<Error> cancelled() { return fail(Code::kCancelled, "the transfer was cancelled"); }

std::string encode_content(RowId content, const std::string& label) {
  return std::to_string(content) + " " + label;
}

std::pair<RowId, std::string> decode_content(const std::string& text) {
  // A power loss can leave anything in a file.
  if (!text.contains(' ')) return {kTornRows, ""};
  return {std::stoull(text), text.substr(text.find(' ') + 1)};
}

Task<Result<>> SimStorage::work(Space space) {
  co_await loop_.sleep(random_.between(Duration(1ms), Duration(random_.chance(0.03) ? 1500ms : 30ms)));
  if (is_dead_) co_return fail(Code::kCancelled, "the process is gone");
  if (space == Space::kNeeded && disk_.is_full)
    co_return fail(Code::kUnavailable, kPoolFull, "the disk is full");
  co_return Result<>{};
}

Task<Result<>> SimStorage::change(std::string id, Space space, std::function<Result<>(Disk::Volume&)> edit) {
  CO_TRYV(co_await work(space));
  const auto volume = disk_.volumes.find(id);
  if (volume == disk_.volumes.end()) co_return missing("volume " + id);
  CO_TRYV(edit(volume->second));
  co_return co_await work(Space::kNone);
}

Result<RowId> SimStorage::read_tree(const VolumeTree& tree) const {
  if (tree.live_dir.starts_with(kLocalPathPrefix)) {
    const auto local = disk_.local_volumes.find(tree.live_dir.substr(kLocalPathPrefix.size()));
    return local == disk_.local_volumes.end() ? missing(tree.live_dir) : Result<RowId>(local->second);
  }
  const auto volume = disk_.volumes.find(tree.live_dir.empty() ? tree.content_dir : tree.live_dir);
  if (volume == disk_.volumes.end()) return missing("the volume");
  if (!tree.live_dir.empty()) return volume->second.data;
  const auto snapshot = volume->second.snapshots.find(tree.manifest_path);
  if (snapshot == volume->second.snapshots.end()) return missing("snapshot " + tree.manifest_path);
  return snapshot->second;
}

// ---- The pool

PoolStatus SimStorage::status() {
  return {.kind = disk_.supports_snapshots ? PoolStatus::Kind::kImage : PoolStatus::Kind::kDirectories,
          .fallback_reason = disk_.supports_snapshots ? "" : "the kernel lacks XFS",
          .free_bytes = disk_.is_full ? 0 : kDiskBytes / 2,
          .total_bytes = kDiskBytes};
}

template <class Map>
static std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> keys;
  keys.reserve(map.size());
  for (const auto& entry : map) keys.push_back(entry.first);
  return keys;
}

Task<Result<std::vector<std::string>>> SimStorage::list() {
  CO_TRYV(co_await work(Space::kNone));
  co_return keys_of(disk_.volumes);
}

Task<Result<>> SimStorage::create(std::string id) {
  CO_TRYV(co_await work(Space::kNeeded));
  disk_.volumes.try_emplace(id);
  co_return co_await work(Space::kNone);
}

Task<Result<>> SimStorage::remove(std::string id) {
  CO_TRYV(co_await work(Space::kNone));
  disk_.volumes.erase(id);
  co_return co_await work(Space::kNone);
}

Task<Result<VolumeUsage>> SimStorage::usage(std::string id) {
  CO_TRY(const RowId data, read_tree(live_tree(id)));
  co_return VolumeUsage{static_cast<int64_t>(ledger_.count(data)) * kRowBytes, data == kNoRows ? 0 : 1};
}

Task<Result<std::string>> SimStorage::stage(std::string id) {
  CO_TRYV(co_await change(id, Space::kNeeded, [](Disk::Volume& volume) -> Result<> {
    volume.staged = kNoRows;
    return {};
  }));
  co_return id;
}

Task<Result<>> SimStorage::commit_staged(std::string id) {
  return change(std::move(id), Space::kNone, [](Disk::Volume& volume) -> Result<> {
    if (!volume.staged) return missing("the staged directory");
    volume.data = *volume.staged;
    volume.staged.reset();
    return {};
  });
}

Task<Result<>> SimStorage::discard_staged(std::string id) {
  return change(std::move(id), Space::kNone, [](Disk::Volume& volume) -> Result<> {
    volume.staged.reset();
    return {};
  });
}

Task<Result<SnapshotResult>> SimStorage::take_snapshot(std::string id, SnapshotOptions options) {
  CO_TRY(const auto results, co_await take_snapshots({{std::move(id), std::move(options)}}));
  co_return results.front();
}

Task<Result<std::vector<SnapshotResult>>> SimStorage::take_snapshots(std::vector<SnapshotRequest> requests) {
  if (!disk_.supports_snapshots)
    co_return fail(Code::kUnsupported, kSnapshotsUnsupported, "the kernel lacks XFS");
  CO_TRYV(co_await work(Space::kNeeded));
  for (const auto& [id, options] : requests) {
    if (!disk_.volumes.contains(id)) co_return missing("volume " + id);
    const auto& snapshots = disk_.volumes.at(id).snapshots;
    if (snapshots.contains(options.name)) co_return fail(Code::kConflict, options.name + " exists");
    if (!options.previous.empty() && !snapshots.contains(options.previous))
      co_return missing(options.previous);
  }
  std::vector<SnapshotResult> results;
  for (const auto& [id, options] : requests) {
    Disk::Volume& volume = disk_.volumes.at(id);
    SnapshotResult& result = results.emplace_back();
    result.changed = options.previous.empty() || volume.snapshots.at(options.previous) != volume.data;
    result.time = loop_.wall_now();
    result.size_bytes = static_cast<int64_t>(ledger_.count(volume.data)) * kRowBytes;
    if (!result.changed) continue;
    volume.snapshots[options.name] = volume.data;
    if (const auto snapshot = parse_tree_name(options.name)) ledger_.snapshots[id][*snapshot] = volume.data;
  }
  CO_TRYV(co_await work(Space::kNone));
  co_return results;
}

Task<Result<>> SimStorage::repair(std::string id, RepairOptions) {
  return change(id, Space::kNeeded, [this, id](Disk::Volume& volume) -> Result<> {
    if (recovered_.erase(id) > 0) volume.has_bad_sector = false;
    return {};
  });
}

Task<Result<>> SimStorage::copy_snapshot(std::string id, std::string from, std::string to) {
  return change(std::move(id), Space::kNeeded, [from, to](Disk::Volume& volume) -> Result<> {
    if (!volume.snapshots.contains(from)) return missing(from);
    volume.snapshots[to] = volume.snapshots.at(from);
    return {};
  });
}

Task<Result<std::vector<std::string>>> SimStorage::list_snapshots(std::string id) {
  CO_TRYV(co_await work(Space::kNone));
  if (!disk_.volumes.contains(id)) co_return missing("volume " + id);
  co_return keys_of(disk_.volumes.at(id).snapshots);
}

Task<Result<>> SimStorage::remove_snapshots(std::string id, std::vector<std::string> names) {
  return change(std::move(id), Space::kNone, [names](Disk::Volume& volume) -> Result<> {
    for (const std::string& name : names) volume.snapshots.erase(name);
    return {};
  });
}

// ---- Streams. A transfer is one line, and the receiver responds with an empty line.

static Task<Result<std::string>> read_line(Stream& stream) {
  std::string line;
  std::array<char, 256> buffer{};
  while (!line.ends_with('\n')) {
    CO_TRY(const size_t count, co_await stream.read(buffer));
    if (count == 0) co_return fail(Code::kUnavailable, "the stream ended early");
    line.append(buffer.data(), count);
  }
  line.pop_back();
  co_return line;
}

// The tree is read at the end, so that a write to a directory that should be sealed is noticed.
Task<Result<>> SimStorage::transmit(const SendOptions& options, Stream& stream, Cancel cancel) {
  const int steps = random_.between(1, options.bases.empty() ? 8 : 2);
  for (int step = 0; step < steps; ++step) {
    co_await loop_.sleep(random_.between(Duration(5ms), Duration(options.bases.empty() ? 500ms : 100ms)));
    if (is_dead_ || (cancel && cancel->is_cancelled())) co_return cancelled();
    if (options.on_progress) options.on_progress(step * kRowBytes, steps * kRowBytes);
  }
  CO_TRY(RowId content, read_tree(options.tree));
  if (options.mode == SendOptions::Mode::kPreCopy) content = kTornRows;
  if (options.mode == SendOptions::Mode::kVerifyTrustingSender &&
      disk_.volumes.at(options.tree.content_dir).has_bad_sector)
    content = kTornRows;
  CO_TRYV(co_await stream.write(encode_content(content, options.label) + "\n"));
  CO_TRYV(co_await read_line(stream));
  co_return Result<>{};
}

Task<Result<SendResult>> SimStorage::send(std::string id, SendOptions options, Stream& stream,
                                          Cancel cancel) {
  const auto sent = co_await transmit(options, stream, std::move(cancel));
  stream.close();
  CO_TRYV(sent);
  SendResult result;
  if (options.mode == SendOptions::Mode::kVerify && disk_.volumes.contains(id) &&
      disk_.volumes.at(id).has_bad_sector) {
    recovered_.insert(id);
    result.repairable = {1, {"rows"}};
  }
  co_return result;
}

Task<Result<std::string>> SimStorage::apply_transfer(std::string id, Stream& stream, Cancel cancel) {
  CO_TRY(const std::string line, co_await read_line(stream));
  const auto [content, label] = decode_content(line);
  CO_TRYV(co_await change(id, Space::kNeeded, [&](Disk::Volume& volume) -> Result<> {
    if (cancel && cancel->is_cancelled()) return cancelled();
    volume.data = content;
    volume.label = label;
    // A pool without snapshots sends its data directory as the final snapshot of a move.
    if (const auto version = decode_json<DataVersion>(label); version && version->is_promotable)
      ledger_.snapshots[id].try_emplace(version->snapshot, content);
    return {};
  }));
  CO_TRYV(co_await stream.write("\n"));
  co_return label;
}

Task<Result<std::string>> SimStorage::receive(std::string id, Stream& stream, Cancel cancel) {
  auto label = co_await apply_transfer(std::move(id), stream, std::move(cancel));
  stream.close();
  co_return label;
}

Task<Result<std::string>> SimStorage::recover(std::string id) {
  CO_TRYV(co_await work(Space::kNone));
  if (!disk_.volumes.contains(id)) co_return missing("volume " + id);
  co_return disk_.volumes.at(id).label;
}

Task<Result<>> SimStorage::detach(std::string id) {
  return change(std::move(id), Space::kNone, [](Disk::Volume& volume) -> Result<> {
    volume.label.clear();
    return {};
  });
}

Task<Result<>> SimStorage::copy_tree(std::string id, VolumeTree tree, std::string dir,
                                     Destination destination, Cancel) {
  return change(std::move(id), Space::kNeeded,
                [this, tree, dir, destination](Disk::Volume& volume) -> Result<> {
                  TRY(const RowId content, read_tree(tree));
                  if (destination == Destination::kStaged)
                    volume.staged = content;
                  else
                    disk_.local_volumes[dir.substr(kLocalPathPrefix.size())] = content;
                  return {};
                });
}

// ---- Archives

Task<Result<BackupResult>> SimStorage::backup(std::string id, VolumeTree tree, Sink sink, Cancel,
                                              std::string label) {
  CO_TRYV(co_await work(Space::kNone));
  CO_TRY(const RowId content, read_tree(tree));
  const std::string archive = encode_content(content, label);
  CO_TRYV(co_await sink(archive));
  BackupResult result;
  if (disk_.volumes.contains(id) && disk_.volumes.at(id).has_bad_sector) result.damaged = {1, {"rows"}};
  co_return result;
}

Task<Result<BackupResult>> SimStorage::backup_to_file(std::string, VolumeTree tree, std::string path, Cancel,
                                                      std::string label) {
  CO_TRYV(co_await work(Space::kNeeded));
  CO_TRY(const RowId content, read_tree(tree));
  if (files_.open_to_read(path)) co_return fail(Code::kConflict, path + " exists");
  CO_TRYV(replace_file(files_, path, encode_content(content, label)));
  CO_TRYV(files_.sync_dir(path.substr(0, path.rfind('/'))));
  CO_TRYV(co_await work(Space::kNone));
  co_return BackupResult{};
}

Task<Result<std::string>> SimStorage::read_backup_label(std::string path, Cancel) {
  CO_TRYV(co_await work(Space::kNone));
  CO_TRY(const std::string archive, files_.read(path, 2 * kMaxBackupLabelBytes));
  co_return decode_content(archive).second;
}

Task<Result<BackupResult>> SimStorage::check_backup(Source, Cancel) {
  co_return fail(Code::kUnsupported, "checks are not simulated");
}

Task<Result<BackupResult>> SimStorage::restore(std::string staged_dir, Source source, Cancel) {
  CO_TRY(const std::string archive, co_await source());
  CO_TRYV(co_await change(std::move(staged_dir), Space::kNeeded, [&](Disk::Volume& volume) -> Result<> {
    volume.staged = decode_content(archive).first;
    return {};
  }));
  co_return BackupResult{};
}

}  // namespace panal::volume_sim
