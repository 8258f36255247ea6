#include "filesync/receive.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include <algorithm>
#include <set>
#include <unordered_map>
#include <unordered_set>

#include "base/fd.h"
#include "base/path.h"
#include "base/text.h"

namespace panal {

namespace {

constexpr size_t kMostEntries = 4'000'000, kMostText = 16 << 20;
constexpr size_t kPiece = 1 << 20;  // of a large file, written by itself
constexpr size_t kBatch = 4 << 20, kBatchFiles = 512;

/// One exchange: the list, then what of it is asked for.
class Exchange {
 public:
  Exchange(RpcStream& stream, BytesCame came) : stream_(stream), came_(std::move(came)) {}

  Task<Result<std::vector<kit::Stat>>> list() {
    std::vector<kit::Stat> out;
    for (;;) {
      CO_TRY(kit::Packet packet, co_await next());
      if (packet.type() != kit::Packet::STAT)
        co_return fail(Code::kInvalid, "file transfer failed: the client did not send a file list");
      if (!packet.has_stat()) break;
      if (out.size() >= kMostEntries)
        co_return fail(Code::kTooLarge, "the directory exceeds the limit of " + std::to_string(kMostEntries) +
                                            " files: exclude some with .dockerignore");
      out.push_back(std::move(*packet.mutable_stat()));
    }
    CO_TRYV(check_entries(out));
    co_return out;
  }

  /// `take` gets a file piece by piece, the last one empty; pieces of several files come mixed.
  using Take = std::function<Task<Result<>>(uint32_t id, std::string data)>;
  Task<Result<>> files(std::vector<uint32_t> wanted, Take take) {
    Scope asking;
    const auto ask = [&]() -> Task<void> {  // beside the reading: the client answers while it is asked
      for (const uint32_t id : wanted) {
        kit::Packet request;
        request.set_type(kit::Packet::REQUEST);
        request.set_id(id);
        if (!co_await stream_.write(request.SerializeAsString())) co_return;
      }
    };
    asking.spawn(ask());
    auto done = co_await read_files({wanted.begin(), wanted.end()}, take);
    if (!done) stream_.cancel();
    co_await asking.join();
    CO_TRYV(done);
    kit::Packet end;
    end.set_type(kit::Packet::END);
    CO_TRYV(co_await stream_.write(end.SerializeAsString()));
    stream_.finish();
    for (;;) {
      CO_TRY(const auto rest, co_await stream_.read());
      if (!rest) co_return Result<>{};
    }
  }

 private:
  Task<Result<>> read_files(std::set<uint32_t> open, const Take& take) {
    while (!open.empty()) {
      CO_TRY(kit::Packet packet, co_await next());
      if (packet.type() != kit::Packet::DATA || !open.contains(packet.id()))
        co_return fail(Code::kInvalid, "file transfer failed: the client sent a file that was not requested");
      if (packet.data().empty()) open.erase(packet.id());
      CO_TRYV(co_await take(packet.id(), std::move(*packet.mutable_data())));
    }
    co_return Result<>{};
  }

  Task<Result<kit::Packet>> next() {
    CO_TRY(const auto message, co_await stream_.read());
    if (!message) co_return fail(Code::kInvalid, "file transfer failed: the stream ended unexpectedly");
    kit::Packet packet;
    if (!packet.ParseFromString(*message))
      co_return fail(Code::kInvalid, "file transfer failed: malformed packet");
    if (packet.type() == kit::Packet::ERROR)
      co_return fail(Code::kInvalid, "file transfer failed: " + packet.data().substr(0, 1024));
    if (came_) came_(bytes_ += static_cast<int64_t>(message->size()));
    co_return packet;
  }

  RpcStream& stream_;
  BytesCame came_;
  int64_t bytes_ = 0;
};

// ---- on the disk

struct Piece {
  const kit::Stat* stat;
  std::string data;
  bool first, last;
};

timespec time_of(const kit::Stat& s) {
  return {static_cast<time_t>(s.modified() / 1'000'000'000), static_cast<long>(s.modified() % 1'000'000'000)};
}

Result<> write_piece(const std::string& root, const Piece& piece) {
  const std::string path = root + "/" + piece.stat->path();
  const int flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | (piece.first ? O_CREAT | O_EXCL : O_APPEND);
  Fd file(::open(path.c_str(), flags, 0600));
  if (!file && errno == EEXIST) {
    (void)::unlink(path.c_str());
    file = Fd(::open(path.c_str(), flags, 0600));
  }
  if (!file) return fail(sys_error(errno, "open", path));
  TRYV(write_all(file.get(), piece.data));
  if (!piece.last) return {};
  for (const auto& [name, value] : piece.stat->attributes())
    if (::fsetxattr(file.get(), name.c_str(), value.data(), value.size(), 0) != 0)
      return fail(sys_error(errno, "setxattr", path));
  if (::fchmod(file.get(), unix_mode(piece.stat->mode()) & 07777) != 0)
    return fail(sys_error(errno, "chmod", path));
  const timespec times[] = {time_of(*piece.stat), time_of(*piece.stat)};
  return ::futimens(file.get(), times) == 0 ? Result<>{} : fail(sys_error(errno, "utimensat", path));
}

/// Writes on a thread of the pool while more comes, one batch at a time.
class Writer {
 public:
  Writer(Loop& loop, std::string root) : loop_(loop), root_(std::move(root)) {}

  Task<Result<>> put(Piece piece) {
    bytes_ += piece.data.size();
    batch_.push_back(std::move(piece));
    if (bytes_ < kBatch && batch_.size() < kBatchFiles) co_return Result<>{};
    co_return co_await flush();
  }
  Task<Result<>> flush() {
    co_await running_.join();
    if (outcome_ && !batch_.empty()) running_.spawn(write(std::exchange(batch_, {})));
    bytes_ = 0;
    co_return outcome_;
  }
  Task<Result<>> end() {
    (void)co_await flush();
    co_await running_.join();
    co_return outcome_;
  }

 private:
  Task<void> write(std::vector<Piece> batch) {
    const auto work = [&]() -> Result<> {
      for (const auto& piece : batch) TRYV(write_piece(root_, piece));
      return {};
    };
    outcome_ = co_await blocking(loop_, work, Lane::kLong);
  }

  Loop& loop_;
  std::string root_;
  std::vector<Piece> batch_;
  size_t bytes_ = 0;
  Scope running_;
  Result<> outcome_;
};

bool same(const kit::Stat& a, const kit::Stat& b) {
  return a.mode() == b.mode() && a.size() == b.size() && a.modified() == b.modified() &&
         a.link() == b.link() && a.device_major() == b.device_major() && a.device_minor() == b.device_minor();
}

Result<> make_special(const std::string& path, const kit::Stat& s, uint32_t mode) {
  (void)::unlink(path.c_str());
  if (S_ISSOCK(mode)) return {};
  const timespec times[] = {time_of(s), time_of(s)};
  const auto dated = [&]() -> Result<> {
    const int done = ::utimensat(AT_FDCWD, path.c_str(), times, AT_SYMLINK_NOFOLLOW);
    return done == 0 ? Result<>{} : fail(sys_error(errno, "utimensat", path));
  };
  if (S_ISLNK(mode))
    return ::symlink(s.link().c_str(), path.c_str()) == 0 ? dated() : fail(sys_error(errno, "symlink", path));
  const dev_t device =
      ::makedev(static_cast<unsigned>(s.device_major()), static_cast<unsigned>(s.device_minor()));
  if (::mknod(path.c_str(), mode, device) != 0) return fail(sys_error(errno, "mknod", path));
  return ::chmod(path.c_str(), mode & 07777) == 0 ? dated() : fail(sys_error(errno, "chmod", path));
}

/// Makes room for an entry in a folder that others write to: what is in its way and of another kind goes, so
/// that no link there leads out of the folder.
Result<> make_way(const std::string& path, bool for_folder) {
  struct stat there{};
  if (::lstat(path.c_str(), &there) != 0) return {};
  if (S_ISDIR(there.st_mode) != for_folder) return remove_tree(path);
  if (for_folder && ::chmod(path.c_str(), 0700) != 0) return fail(sys_error(errno, "chmod", path));
  return {};
}

/// What needs no content is made, what has gone goes. Returns the places of the files whose content must
/// come.
Result<std::vector<uint32_t>> prepare(const std::string& root, const std::vector<kit::Stat>& entries,
                                      const std::vector<kit::Stat>& known, bool shared) {
  std::unordered_map<std::string_view, const kit::Stat*> before, now;
  before.reserve(known.size());
  now.reserve(entries.size());
  for (const auto& e : known) before[e.path()] = &e;
  for (const auto& e : entries) now[e.path()] = &e;
  const auto kind = [](const kit::Stat& s) { return unix_mode(s.mode()) & S_IFMT; };
  for (const auto& [path, old] : before)
    if (const auto it = now.find(path); it == now.end() || kind(*it->second) != kind(*old))
      TRYV(remove_tree(root + "/" + std::string(path)));
  std::vector<uint32_t> missing;
  for (uint32_t i = 0; i < entries.size(); ++i) {
    const kit::Stat& e = entries[i];
    const uint32_t mode = unix_mode(e.mode());
    const std::string path = root + "/" + e.path();
    if (shared) TRYV(make_way(path, S_ISDIR(mode)));
    const auto old = before.find(e.path());
    const bool there = old != before.end() && same(*old->second, e);
    if (S_ISDIR(mode)) {
      if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return fail(sys_error(errno, "mkdir", path));
    } else if (!S_ISREG(mode)) {
      if (!there) TRYV(make_special(path, e, mode));
    } else if (!there && e.link().empty()) {
      missing.push_back(i);
    }
  }
  return missing;
}

/// Hard links, which name files that had to come first, and folders, whose times change with what is in them.
Result<> finish(const std::string& root, const std::vector<kit::Stat>& entries) {
  for (const auto& e : entries) {
    if (!S_ISREG(unix_mode(e.mode())) || e.link().empty()) continue;
    const std::string path = root + "/" + e.path();
    (void)::unlink(path.c_str());
    if (::link((root + "/" + e.link()).c_str(), path.c_str()) != 0)
      return fail(sys_error(errno, "link", path));
  }
  for (auto e = entries.rbegin(); e != entries.rend(); ++e) {
    const uint32_t mode = unix_mode(e->mode());
    if (!S_ISDIR(mode)) continue;
    const std::string path = root + "/" + e->path();
    const timespec times[] = {time_of(*e), time_of(*e)};
    if (::chmod(path.c_str(), mode & 07777) != 0 || ::utimensat(AT_FDCWD, path.c_str(), times, 0) != 0)
      return fail(sys_error(errno, "chmod", path));
  }
  return {};
}

Result<> check_links(const std::vector<kit::Stat>& entries) {
  const auto is_link = [](const kit::Stat& e) { return S_ISREG(unix_mode(e.mode())) && !e.link().empty(); };
  if (std::ranges::none_of(entries, is_link)) return {};
  std::unordered_set<std::string_view> files;
  for (const auto& e : entries) {
    if (!S_ISREG(unix_mode(e.mode()))) continue;
    if (!e.link().empty() && !files.contains(e.link()))
      return fail(Code::kInvalid, "\"" + e.path() + "\" is a link to a file that is not in the directory");
    files.insert(e.path());
  }
  return {};
}

}  // namespace

Task<Result<std::map<std::string, std::string>>> receive_texts(RpcStream& stream, BytesCame came) {
  Exchange exchange(stream, std::move(came));
  CO_TRY(const auto entries, co_await exchange.list());
  std::vector<uint32_t> wanted;
  for (uint32_t i = 0; i < entries.size(); ++i)
    if (S_ISREG(unix_mode(entries[i].mode()))) wanted.push_back(i);
  std::map<std::string, std::string> out;
  size_t bytes = 0;
  const auto take = [&](uint32_t id, std::string data) -> Task<Result<>> {
    if ((bytes += data.size()) > kMostText)
      co_return fail(Code::kTooLarge, entries[id].path() + " is larger than 16 MiB");
    out[entries[id].path()] += data;
    co_return Result<>{};
  };
  CO_TRYV(co_await exchange.files(std::move(wanted), take));
  for (const auto& e : entries) {  // a Dockerfile may be a link to another one
    if (!S_ISLNK(unix_mode(e.mode()))) continue;
    const size_t slash = e.path().rfind('/');
    const std::string folder = slash == std::string::npos ? "" : e.path().substr(0, slash + 1);
    if (const auto target = out.find(clean_path(folder + e.link())); target != out.end())
      out[e.path()] = std::string(target->second);
  }
  co_return out;
}

Task<Result<std::vector<kit::Stat>>> receive_folder(Loop& loop, RpcStream& stream, std::string root,
                                                    std::optional<std::vector<kit::Stat>> holds,
                                                    BytesCame came) {
  const bool shared = !holds;
  const std::vector<kit::Stat> known = holds ? std::move(*holds) : std::vector<kit::Stat>{};
  Exchange exchange(stream, std::move(came));
  CO_TRY(auto entries, co_await exchange.list());
  CO_TRYV(check_links(entries));
  const auto equal = [](const kit::Stat& a, const kit::Stat& b) {
    return a.path() == b.path() && same(a, b);
  };
  const bool unchanged = std::ranges::equal(entries, known, equal);
  const auto begin = [&]() -> Result<std::vector<uint32_t>> {
    if (unchanged) return {};
    return prepare(root, entries, known, shared);
  };
  CO_TRY(auto missing, co_await blocking(loop, begin, Lane::kLong));
  Writer writer(loop, root);
  struct Open {
    std::string data;
    bool begun = false;
  };
  std::map<uint32_t, Open> open;
  const auto take = [&](uint32_t id, std::string data) -> Task<Result<>> {
    Open& file = open[id];
    const bool last = data.empty();
    file.data += data;
    if (!last && file.data.size() < kPiece) co_return Result<>{};
    Piece piece{&entries[id], std::exchange(file.data, {}), !std::exchange(file.begun, true), last};
    if (last) open.erase(id);
    co_return co_await writer.put(std::move(piece));
  };
  auto came_all = co_await exchange.files(std::move(missing), take);
  auto written = co_await writer.end();
  CO_TRYV(came_all);
  CO_TRYV(written);
  if (unchanged) co_return entries;
  const auto end = [&] { return finish(root, entries); };
  CO_TRYV(co_await blocking(loop, end, Lane::kLong));
  co_return entries;
}

}  // namespace panal
