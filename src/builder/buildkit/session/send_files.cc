#include "builder/buildkit/session/send_files.h"

#include <sys/stat.h>

#include "base/fd.h"
#include "base/file_mode.h"

namespace panal {

static Result<std::unique_ptr<RpcStream>> open_export_stream(BuildKitSession& session,
                                                             size_t exporter_index) {
  return session.open("/moby.filesync.v1.FileSend/DiffCopy",
                      {{"buildkit-attachable-exporter-id", std::to_string(exporter_index)}});
}

// Discards messages until the stream ends, and returns its final status, in which the client reports a
// failure to write the output.
static Task<Result<>> wait_for_stream_end(RpcStream& stream) {
  for (;;) {
    CO_TRY(const auto message, co_await stream.read());
    if (!message) co_return Result<>{};
  }
}

Task<Result<>> send_archive(BuildKitSession& session, size_t exporter_index,
                            std::function<Task<Result<>>(Sink)> write_archive, SendProgress on_progress) {
  CO_TRY(const auto stream, open_export_stream(session, exporter_index));
  int64_t bytes = 0;
  const Sink sink = [&](std::string_view data) -> Task<Result<>> {
    for (size_t pos = 0; pos < data.size(); pos += kFileSyncChunkBytes) {
      buildkit::Bytes chunk;
      chunk.set_data(std::string(data.substr(pos, kFileSyncChunkBytes)));
      CO_TRYV(co_await stream->write(chunk.SerializeAsString()));
    }
    on_progress(bytes += static_cast<int64_t>(data.size()));
    co_return Result<>{};
  };
  CO_TRYV(co_await write_archive(sink));
  stream->finish();
  co_return co_await wait_for_stream_end(*stream);
}

// Lists depth first with sorted names, which is the order that the client requires.
static Result<> list_recursively(const std::string& root, const std::string& dir,
                                 std::vector<buildkit::Stat>& out) {
  for (const auto& name : list_dir(root + "/" + dir)) {
    const std::string path = dir.empty() ? name : dir + "/" + name, full_path = root + "/" + path;
    struct stat info{};
    if (::lstat(full_path.c_str(), &info) != 0) return fail(sys_error(errno, "lstat", full_path));
    TRY(buildkit::Stat entry, make_stat_entry(full_path, info));
    entry.set_path(path);
    entry.set_uid(info.st_uid);
    entry.set_gid(info.st_gid);
    out.push_back(std::move(entry));
    if (S_ISDIR(info.st_mode)) TRYV(list_recursively(root, path, out));
  }
  return {};
}

// Lists the files of all roots as one tree, with each root under its key (see send_directories()).
static Result<FileList> list_roots(const std::map<std::string, std::string>& roots) {
  FileList out;
  for (const auto& [dir, root] : roots) {
    std::vector<buildkit::Stat> entries;
    TRYV(list_recursively(root, "", entries));
    if (!dir.empty()) {
      buildkit::Stat& top = out.entries.emplace_back();
      top.set_path(dir);
      // The protocol uses the bit layout of Go's fs.FileMode.
      top.set_mode(go_mode(S_IFDIR | 0755));
      out.local_paths.push_back(root);
    }
    for (auto& entry : entries) {
      out.local_paths.push_back(root + "/" + entry.path());
      if (!dir.empty()) entry.set_path(dir + "/" + entry.path());
      out.entries.push_back(std::move(entry));
    }
  }
  return out;
}

Task<Result<>> send_directories(Loop& loop, BuildKitSession& session, size_t exporter_index,
                                std::map<std::string, std::string> roots, SendProgress on_progress) {
  CO_TRY(const auto stream, open_export_stream(session, exporter_index));
  const auto list = [&] { return list_roots(roots); };
  CO_TRY(const FileList listed, co_await blocking(loop, list, Lane::kLong));
  CO_TRYV(co_await send_files(loop, *stream, listed, std::move(on_progress)));
  stream->finish();
  co_return co_await wait_for_stream_end(*stream);
}

}  // namespace panal
