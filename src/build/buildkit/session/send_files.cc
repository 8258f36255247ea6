#include "build/buildkit/session/send_files.h"

#include <sys/stat.h>

#include "base/fd.h"
#include "base/file_mode.h"

namespace panal {

static Result<std::unique_ptr<RpcStream>> open_stream(KitSession& session, size_t number) {
  return session.open("/moby.filesync.v1.FileSend/DiffCopy",
                      {{"buildkit-attachable-exporter-id", std::to_string(number)}});
}

static Task<Result<>> end_of(RpcStream& stream) {
  for (;;) {
    CO_TRY(const auto more, co_await stream.read());
    if (!more) co_return Result<>{};
  }
}

Task<Result<>> send_archive(KitSession& session, size_t number, std::function<Task<Result<>>(Sink)> pack,
                            BytesSent sent) {
  CO_TRY(const auto stream, open_stream(session, number));
  int64_t bytes = 0;
  const Sink sink = [&](std::string_view data) -> Task<Result<>> {
    for (size_t at = 0; at < data.size(); at += kKitPiece) {
      kit::Bytes piece;
      piece.set_data(std::string(data.substr(at, kKitPiece)));
      CO_TRYV(co_await stream->write(piece.SerializeAsString()));
    }
    sent(bytes += static_cast<int64_t>(data.size()));
    co_return Result<>{};
  };
  CO_TRYV(co_await pack(sink));
  stream->finish();
  co_return co_await end_of(*stream);
}

// Sorted folder by folder, which is the order that the client wants.
static Result<> list_below(const std::string& root, const std::string& folder, std::vector<kit::Stat>& out) {
  for (const auto& name : list_dir(root + "/" + folder)) {
    const std::string path = folder.empty() ? name : folder + "/" + name, full = root + "/" + path;
    struct stat s{};
    if (::lstat(full.c_str(), &s) != 0) return fail(sys_error(errno, "lstat", full));
    TRY(kit::Stat entry, entry_of(full, s));
    entry.set_path(path);
    entry.set_uid(s.st_uid);
    entry.set_gid(s.st_gid);
    out.push_back(std::move(entry));
    if (S_ISDIR(s.st_mode)) TRYV(list_below(root, path, out));
  }
  return {};
}

static Result<FileList> list_all(const std::map<std::string, std::string>& roots) {
  FileList out;
  for (const auto& [folder, root] : roots) {
    std::vector<kit::Stat> below;
    TRYV(list_below(root, "", below));
    if (!folder.empty()) {
      kit::Stat& top = out.entries.emplace_back();
      top.set_path(folder);
      top.set_mode(go_mode(S_IFDIR | 0755));
      out.files.push_back(root);
    }
    for (auto& entry : below) {
      out.files.push_back(root + "/" + entry.path());
      if (!folder.empty()) entry.set_path(folder + "/" + entry.path());
      out.entries.push_back(std::move(entry));
    }
  }
  return out;
}

Task<Result<>> send_folders(Loop& loop, KitSession& session, size_t number,
                            std::map<std::string, std::string> roots, BytesSent sent) {
  CO_TRY(const auto stream, open_stream(session, number));
  const auto list = [&] { return list_all(roots); };
  CO_TRY(const FileList listed, co_await blocking(loop, list, Lane::kLong));
  CO_TRYV(co_await send_files(loop, *stream, listed, std::move(sent)));
  stream->finish();
  co_return co_await end_of(*stream);
}

}  // namespace panal
