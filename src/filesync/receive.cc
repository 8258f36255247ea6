#include "filesync/receive.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"

namespace panal {

namespace {

constexpr size_t kMaxFileListEntries = 4'000'000, kMaxSmallFileBytes = 16 << 20;
constexpr size_t kWriteChunkBytes = 1 << 20;  // large files are written in chunks
constexpr size_t kBatchBytes = 2 << 20, kBatchFiles = 256;
constexpr size_t kMaxConcurrentBatches = 2, kMaxResizedFiles = 100;

// The protocol of one transfer: it reads the file list and then requests files by their index in the list.
class FileReceiver {
 public:
  FileReceiver(RpcStream& stream, ReceiveProgress on_progress)
      : stream_(stream), on_progress_(std::move(on_progress)) {}

  // The list is not validated yet.
  Task<Result<EncodedFileList>> read_file_list() {
    EncodedFileList list;
    while (list.size() <= kMaxFileListEntries) {
      CO_TRY(const auto message, co_await stream_.read());
      // The usual packet holds only an entry, which is stored without decoding it. Any other packet is
      // parsed.
      if (message && list.append_packet(*message)) {
        report_progress(*message);
        continue;
      }
      CO_TRY(const buildkit::Packet packet, parse_packet(message));
      if (packet.type() != buildkit::Packet::STAT)
        co_return fail(Code::kInvalid, "file transfer failed: the client did not send a file list");
      // A STAT packet without an entry ends the list.
      if (!packet.has_stat()) co_return list;
      list.append(packet.stat());
    }
    co_return fail(Code::kTooLarge, "the directory exceeds the limit of " +
                                        std::to_string(kMaxFileListEntries) +
                                        " files: exclude some with .dockerignore");
  }

  // Receives the chunks of a file in order, and an empty chunk at its end. The chunks of different files are
  // interleaved.
  using ChunkHandler = std::function<Task<Result<>>(uint32_t id, std::string data)>;
  // Requests the files with these indexes in the list, passes their content to `on_chunk`, and then ends the
  // transfer, even if `ids` is empty.
  Task<Result<>> request_files(std::vector<uint32_t> ids, ChunkHandler on_chunk) {
    Scope requests;
    // Requests are sent concurrently with reading, because the sender responds before it has read all of
    // them.
    const auto send_requests = [&]() -> Task<void> {
      for (const uint32_t id : ids) {
        buildkit::Packet request;
        request.set_type(buildkit::Packet::REQUEST);
        request.set_id(id);
        if (!co_await stream_.write(request.SerializeAsString())) co_return;
      }
    };
    requests.spawn(send_requests());
    auto result = co_await read_files({ids.begin(), ids.end()}, on_chunk);
    // Cancelling ends a request that is blocked in a write, so that the join can return.
    if (!result) stream_.cancel();
    co_await requests.join();
    CO_TRYV(result);
    // END means that no more requests follow. The sender confirms it and then closes the stream.
    buildkit::Packet end;
    end.set_type(buildkit::Packet::END);
    CO_TRYV(co_await stream_.write(end.SerializeAsString()));
    stream_.finish();
    for (;;) {
      CO_TRY(const auto rest, co_await stream_.read());
      if (!rest) co_return Result<>{};
    }
  }

 private:
  // Passes DATA packets to `on_chunk` until each file in `pending` has ended with an empty one.
  Task<Result<>> read_files(std::unordered_set<uint32_t> pending, const ChunkHandler& on_chunk) {
    while (!pending.empty()) {
      CO_TRY(const auto message, co_await stream_.read());
      CO_TRY(buildkit::Packet packet, parse_packet(message));
      if (packet.type() != buildkit::Packet::DATA || !pending.contains(packet.id()))
        co_return fail(Code::kInvalid, "file transfer failed: the client sent a file that was not requested");
      if (packet.data().empty()) pending.erase(packet.id());
      CO_TRYV(co_await on_chunk(packet.id(), std::move(*packet.mutable_data())));
    }
    co_return Result<>{};
  }

  // Also counts the packet as progress, and turns the sender's ERROR packet into an error.
  Result<buildkit::Packet> parse_packet(const std::optional<std::string>& message) {
    if (!message) return fail(Code::kInvalid, "file transfer failed: the stream ended unexpectedly");
    buildkit::Packet packet;
    if (!packet.ParseFromString(*message))
      return fail(Code::kInvalid, "file transfer failed: malformed packet");
    if (packet.type() == buildkit::Packet::ERROR)
      return fail(Code::kInvalid, "file transfer failed: " + packet.data().substr(0, 1024));
    report_progress(*message);
    return packet;
  }

  void report_progress(const std::string& message) {
    if (on_progress_) on_progress_(bytes_ += static_cast<int64_t>(message.size()));
  }

  RpcStream& stream_;
  ReceiveProgress on_progress_;
  int64_t bytes_ = 0;
};

// ---- File system

struct FileChunk {
  const buildkit::Stat* stat;
  std::string data;
  bool first, last;
};

timespec modification_time(const buildkit::Stat& info) {
  // The nanoseconds must not be negative, even before 1970.
  const std::chrono::nanoseconds time(info.modified());
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  return {static_cast<time_t>(seconds.count()), static_cast<long>((time - seconds).count())};
}

// Appends a chunk to its file below `root`. The first chunk creates the file, and the last one sets its
// extended attributes, mode and times.
Result<> write_chunk(const std::string& root, const FileChunk& chunk) {
  const std::string path = root + "/" + chunk.stat->path();
  const int flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | (chunk.first ? O_CREAT | O_EXCL : O_APPEND);
  Fd file(::open(path.c_str(), flags, 0600));
  // The file has an older version. It is unlinked instead of overwritten, because it may be a symlink or have
  // hard links.
  if (!file && errno == EEXIST) {
    (void)::unlink(path.c_str());
    file = Fd(::open(path.c_str(), flags, 0600));
  }
  if (!file) return fail(sys_error(errno, "open", path));
  TRYV(write_all(file.get(), chunk.data));
  if (!chunk.last) return {};
  for (const auto& [name, value] : chunk.stat->attributes())
    // The client's SELinux label may be invalid in this host's policy.
    if (name != "security.selinux" &&
        ::fsetxattr(file.get(), name.c_str(), value.data(), value.size(), 0) != 0)
      return fail(sys_error(errno, "setxattr", path));
  if (::fchmod(file.get(), unix_mode(chunk.stat->mode()) & 07777) != 0)
    return fail(sys_error(errno, "chmod", path));
  const timespec times[] = {modification_time(*chunk.stat), modification_time(*chunk.stat)};
  return ::futimens(file.get(), times) == 0 ? Result<>{} : fail(sys_error(errno, "utimensat", path));
}

// Writes batches of chunks on the thread pool while the next batch is received. Creating files takes longer
// than receiving them, so several batches are written concurrently.
class BatchWriter {
 public:
  BatchWriter(Loop& loop, std::string root) : loop_(loop), root_(std::move(root)) {}

  Task<Result<>> add(FileChunk chunk) {
    bytes_ += chunk.data.size();
    batch_.push_back(std::move(chunk));
    if (bytes_ < kBatchBytes && batch_.size() < kBatchFiles) co_return Result<>{};
    co_return co_await flush();
  }
  // Starts to write the current batch, without waiting for it to finish. Returns the first error so far.
  Task<Result<>> flush() {
    // A batch that continues a file waits for the earlier batches, which may contain the start of that file.
    const bool is_independent = std::ranges::all_of(batch_, &FileChunk::first);
    while (running_.size() >= (is_independent ? kMaxConcurrentBatches : 1))
      (void)co_await batch_written_.wait(loop_);
    if (result_ && !batch_.empty()) running_.spawn(write(std::exchange(batch_, {})));
    bytes_ = 0;
    co_return result_;
  }
  Task<Result<>> finish() {
    (void)co_await flush();
    co_await running_.join();
    co_return result_;
  }

 private:
  Task<void> write(std::vector<FileChunk> batch) {
    const auto work = [&]() -> Result<> {
      for (const auto& chunk : batch) TRYV(write_chunk(root_, chunk));
      return {};
    };
    auto written = co_await blocking(loop_, work, Lane::kLong);
    if (result_) result_ = std::move(written);
    batch_written_.notify(loop_);
  }

  Loop& loop_;
  std::string root_;
  std::vector<FileChunk> batch_;
  size_t bytes_ = 0;
  Scope running_;
  Event batch_written_;
  Result<> result_;  // the first error
};

// Owners and extended attributes are not compared, so a file in which only they have changed is not
// transferred again.
bool has_same_metadata(const buildkit::Stat& a, const buildkit::Stat& b) {
  return a.mode() == b.mode() && a.size() == b.size() && a.modified() == b.modified() &&
         a.link() == b.link() && a.device_major() == b.device_major() && a.device_minor() == b.device_minor();
}

// Replaces `path` with a symlink, device or FIFO. A socket is not recreated.
Result<> create_special_file(const std::string& path, const buildkit::Stat& info, uint32_t mode) {
  (void)::unlink(path.c_str());
  if (S_ISSOCK(mode)) return {};
  const timespec times[] = {modification_time(info), modification_time(info)};
  const auto set_times = [&]() -> Result<> {
    const int status = ::utimensat(AT_FDCWD, path.c_str(), times, AT_SYMLINK_NOFOLLOW);
    return status == 0 ? Result<>{} : fail(sys_error(errno, "utimensat", path));
  };
  if (S_ISLNK(mode))
    return ::symlink(info.link().c_str(), path.c_str()) == 0 ? set_times()
                                                             : fail(sys_error(errno, "symlink", path));
  const dev_t device =
      ::makedev(static_cast<unsigned>(info.device_major()), static_cast<unsigned>(info.device_minor()));
  if (::mknod(path.c_str(), mode, device) != 0) return fail(sys_error(errno, "mknod", path));
  return ::chmod(path.c_str(), mode & 07777) == 0 ? set_times() : fail(sys_error(errno, "chmod", path));
}

// In a shared directory, removes an existing entry of the wrong type, so that no symlink can lead out of the
// root.
Result<> remove_conflicting_entry(const std::string& path, bool for_dir) {
  struct stat existing{};
  if (::lstat(path.c_str(), &existing) != 0) return {};
  if (S_ISDIR(existing.st_mode) != for_dir) return remove_tree(path);
  // An existing directory must be writable during the transfer. Its final mode is set afterwards.
  if (for_dir && ::chmod(path.c_str(), 0700) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

// What remains to be done after prepare_directory().
struct TransferPlan {
  std::vector<buildkit::Stat> entries;
  std::vector<uint32_t> missing;  // the indexes of the files to request
  std::vector<std::string> resized_files;
  bool changed = false;
};

// Removes deleted entries, creates those that have no content, and adds the files to request to `plan`.
// `known` is the previous file list, and `shared` means that others also write to the directory.
Result<> apply_metadata_changes(const std::string& root, TransferPlan& plan,
                                const std::vector<buildkit::Stat>& known, bool shared) {
  const std::vector<buildkit::Stat>& entries = plan.entries;
  std::unordered_map<std::string_view, const buildkit::Stat*> old_entries, new_entries;
  old_entries.reserve(known.size());
  new_entries.reserve(entries.size());
  for (const auto& entry : known) old_entries[entry.path()] = &entry;
  for (const auto& entry : entries) new_entries[entry.path()] = &entry;
  const auto kind = [](const buildkit::Stat& info) { return unix_mode(info.mode()) & S_IFMT; };
  for (const auto& [path, old] : old_entries)
    if (const auto it = new_entries.find(path); it == new_entries.end() || kind(*it->second) != kind(*old))
      TRYV(remove_tree(root + "/" + std::string(path)));
  for (uint32_t i = 0; i < entries.size(); ++i) {
    const buildkit::Stat& entry = entries[i];
    const uint32_t mode = unix_mode(entry.mode());
    const std::string path = root + "/" + entry.path();
    if (shared) TRYV(remove_conflicting_entry(path, S_ISDIR(mode)));
    const auto old = old_entries.find(entry.path());
    const bool unchanged = old != old_entries.end() && has_same_metadata(*old->second, entry);
    // A directory stays writable until apply_links_and_times() sets its mode. That function also creates the
    // hard links, which are the regular files that have a `link`.
    if (S_ISDIR(mode)) {
      if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return fail(sys_error(errno, "mkdir", path));
    } else if (!S_ISREG(mode)) {
      if (!unchanged) TRYV(create_special_file(path, entry, mode));
    } else if (!unchanged && entry.link().empty()) {
      plan.missing.push_back(i);
      // A negative size in the previous list only forces a transfer.
      const bool is_resized =
          old != old_entries.end() && old->second->size() >= 0 && old->second->size() != entry.size();
      if (is_resized && plan.resized_files.size() < kMaxResizedFiles)
        plan.resized_files.push_back(entry.path());
    }
  }
  return {};
}

// Creates hard links, whose targets must exist first. Then sets the modes and times of directories, which
// creating their entries has changed.
Result<> apply_links_and_times(const std::string& root, const std::vector<buildkit::Stat>& entries) {
  for (const auto& entry : entries) {
    if (!S_ISREG(unix_mode(entry.mode())) || entry.link().empty()) continue;
    const std::string path = root + "/" + entry.path();
    (void)::unlink(path.c_str());
    if (::link((root + "/" + entry.link()).c_str(), path.c_str()) != 0)
      return fail(sys_error(errno, "link", path));
  }
  // Children come before their parents, whose final mode may deny access to them.
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    const uint32_t mode = unix_mode(entry->mode());
    if (!S_ISDIR(mode)) continue;
    const std::string path = root + "/" + entry->path();
    const timespec times[] = {modification_time(*entry), modification_time(*entry)};
    if (::chmod(path.c_str(), mode & 07777) != 0 || ::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0)
      return fail(sys_error(errno, "chmod", path));
  }
  return {};
}

// A hard link must name an earlier regular file of the list, so that it cannot refer to a file outside the
// root.
Result<> validate_hard_links(const std::vector<buildkit::Stat>& entries) {
  const auto is_link = [](const buildkit::Stat& entry) {
    return S_ISREG(unix_mode(entry.mode())) && !entry.link().empty();
  };
  if (std::ranges::none_of(entries, is_link)) return {};
  std::unordered_set<std::string_view> files;
  for (const auto& entry : entries) {
    if (!S_ISREG(unix_mode(entry.mode()))) continue;
    if (!entry.link().empty() && !files.contains(entry.link()))
      return fail(Code::kInvalid,
                  "\"" + entry.path() + "\" is a link to a file that is not in the directory");
    files.insert(entry.path());
  }
  return {};
}

// Validates the sender's list, compares it with the `existing` one, and applies the changes to `root` that
// need no file content.
Result<TransferPlan> prepare_directory(const std::string& root, const EncodedFileList& list,
                                       const std::optional<EncodedFileList>& existing) {
  TransferPlan plan;
  TRY(plan.entries, list.decode());
  TRYV(validate_file_list(plan.entries));
  TRYV(validate_hard_links(plan.entries));
  std::vector<buildkit::Stat> known;
  if (existing) {
    TRY(known, existing->decode());
  }
  const auto equal = [](const buildkit::Stat& a, const buildkit::Stat& b) {
    return a.path() == b.path() && has_same_metadata(a, b);
  };
  plan.changed = !std::ranges::equal(plan.entries, known, equal);
  // Without a previous list, the directory is shared with files that others have written.
  if (plan.changed) TRYV(apply_metadata_changes(root, plan, known, /*shared=*/!existing));
  return plan;
}

}  // namespace

Task<Result<std::map<std::string, std::string>>> receive_small_files(RpcStream& stream,
                                                                     ReceiveProgress on_progress) {
  FileReceiver receiver(stream, std::move(on_progress));
  CO_TRY(const EncodedFileList list, co_await receiver.read_file_list());
  CO_TRY(const auto entries, list.decode());
  CO_TRYV(validate_file_list(entries));
  std::vector<uint32_t> ids;
  for (uint32_t i = 0; i < entries.size(); ++i)
    if (S_ISREG(unix_mode(entries[i].mode()))) ids.push_back(i);
  std::map<std::string, std::string> out;
  size_t bytes = 0;
  const auto on_chunk = [&](uint32_t id, std::string data) -> Task<Result<>> {
    bytes += data.size();
    if (bytes > kMaxSmallFileBytes)
      co_return fail(Code::kTooLarge,
                     entries[id].path() + " and the files sent with it are larger than 16 MiB");
    out[entries[id].path()] += data;
    co_return Result<>{};
  };
  CO_TRYV(co_await receiver.request_files(std::move(ids), on_chunk));
  for (const auto& entry : entries) {  // a Dockerfile may be a symlink
    if (!S_ISLNK(unix_mode(entry.mode()))) continue;
    const size_t slash = entry.path().rfind('/');
    const std::string dir = slash == std::string::npos ? "" : entry.path().substr(0, slash + 1);
    if (const auto target = out.find(clean_path(dir + entry.link())); target != out.end())
      out[entry.path()] = std::string(target->second);
  }
  co_return out;
}

Task<Result<ReceivedDirectory>> receive_directory(Loop& loop, RpcStream& stream, std::string root,
                                                  std::optional<EncodedFileList> existing_entries,
                                                  ReceiveProgress on_progress) {
  FileReceiver receiver(stream, std::move(on_progress));
  CO_TRY(EncodedFileList list, co_await receiver.read_file_list());
  // An identical list was validated when it was first received, so it is not even decoded.
  TransferPlan plan;
  if (list != existing_entries) {
    const auto prepare = [&] { return prepare_directory(root, list, existing_entries); };
    CO_TRY(plan, co_await blocking(loop, prepare, Lane::kLong));
  }
  BatchWriter writer(loop, root);
  struct PartialFile {
    std::string data;
    bool started = false;
  };
  std::map<uint32_t, PartialFile> pending;
  // A file's data is collected until it reaches kWriteChunkBytes, or until an empty chunk ends the file.
  const auto on_chunk = [&](uint32_t id, std::string data) -> Task<Result<>> {
    PartialFile& file = pending[id];
    const bool last = data.empty();
    if (file.data.empty())
      file.data = std::move(data);
    else
      file.data += data;
    if (!last && file.data.size() < kWriteChunkBytes) co_return Result<>{};
    FileChunk chunk{&plan.entries[id], std::exchange(file.data, {}), !std::exchange(file.started, true),
                    last};
    if (last) pending.erase(id);
    co_return co_await writer.add(std::move(chunk));
  };
  auto received = co_await receiver.request_files(std::move(plan.missing), on_chunk);
  auto written = co_await writer.finish();
  CO_TRYV(received);
  CO_TRYV(written);
  const auto finish_dir = [&] { return apply_links_and_times(root, plan.entries); };
  if (plan.changed) CO_TRYV(co_await blocking(loop, finish_dir, Lane::kLong));
  co_return ReceivedDirectory{std::move(list), plan.changed, std::move(plan.resized_files)};
}

}  // namespace panal
