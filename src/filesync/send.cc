#include "filesync/send.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>

#include "base/fd.h"
#include "base/file_mode.h"

namespace panal {

// The protocol has modes in the bit layout of Go's fs.FileMode, and times in nanoseconds.
Result<buildkit::Stat> make_stat_entry(const std::string& file, const struct stat& info) {
  buildkit::Stat out;
  out.set_mode(go_mode(info.st_mode));
  out.set_modified(info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec);
  if (S_ISREG(info.st_mode)) out.set_size(info.st_size);
  if (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) {
    out.set_device_major(major(info.st_rdev));
    out.set_device_minor(minor(info.st_rdev));
  }
  if (!S_ISLNK(info.st_mode)) return out;
  std::error_code error;
  out.set_link(std::filesystem::read_symlink(file, error).string());
  if (error) return fail(sys_error(error.value(), "readlink", file));
  return out;
}

// Sends a file's content as DATA packets, and adds its size to `bytes`. `id` is the file's index in the list.
static Task<Result<>> send_file(Loop& loop, RpcStream& stream, const std::string& path, uint32_t id,
                                int64_t& bytes) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  if (!file) co_return fail(sys_error(errno, "open", path));
  buildkit::Packet packet;
  packet.set_type(buildkit::Packet::DATA);
  packet.set_id(id);
  for (;;) {
    const auto work = [&file]() -> Result<std::string> {
      // One read on the thread pool fills several packets.
      std::string data(16 * kFileSyncChunkBytes, '\0');
      const ssize_t n = ::read(file.get(), data.data(), data.size());
      if (n < 0) return fail(sys_error(errno, "read"));
      data.resize(static_cast<size_t>(n));
      return data;
    };
    CO_TRY(const std::string data, co_await blocking(loop, work, Lane::kLong));
    for (size_t pos = 0; pos < data.size(); pos += kFileSyncChunkBytes) {
      packet.set_data(data.substr(pos, kFileSyncChunkBytes));
      CO_TRYV(co_await stream.write(packet.SerializeAsString()));
    }
    bytes += static_cast<int64_t>(data.size());
    if (!data.empty()) continue;
    // An empty DATA packet ends the file.
    packet.clear_data();
    co_return co_await stream.write(packet.SerializeAsString());
  }
}

Task<Result<>> send_files(Loop& loop, RpcStream& stream, const FileList& list, SendProgress on_progress) {
  for (const auto& entry : list.entries) {
    buildkit::Packet packet;
    *packet.mutable_stat() = entry;
    CO_TRYV(co_await stream.write(packet.SerializeAsString()));
  }
  // A default packet is a STAT packet without an entry, which ends the list.
  CO_TRYV(co_await stream.write(buildkit::Packet().SerializeAsString()));
  int64_t bytes = 0;
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    buildkit::Packet packet;
    if (!message || !packet.ParseFromString(*message))
      co_return fail(Code::kInvalid,
                     "file transfer failed: the receiver did not confirm that it received the files");
    if (packet.type() == buildkit::Packet::ERROR)
      co_return fail(Code::kInvalid, "file transfer failed: " + packet.data().substr(0, 1024));
    if (packet.type() == buildkit::Packet::END) break;
    if (packet.type() != buildkit::Packet::REQUEST || packet.id() >= list.entries.size() ||
        !S_ISREG(unix_mode(list.entries[packet.id()].mode())))
      co_return fail(Code::kInvalid, "file transfer failed: the receiver requested an unknown file");
    CO_TRYV(co_await send_file(loop, stream, list.local_paths[packet.id()], packet.id(), bytes));
    if (on_progress) on_progress(bytes);
  }
  // The receiver's END packet is confirmed with another one.
  buildkit::Packet end;
  end.set_type(buildkit::Packet::END);
  co_return co_await stream.write(end.SerializeAsString());
}

}  // namespace panal
