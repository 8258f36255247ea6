#include "builder/buildkit/session/receive_files.h"

#include "base/text.h"

namespace panal {

static bool is_ascii(const std::vector<std::string>& values) {
  for (const auto& value : values)
    for (const char c : value)
      if (c < ' ' || c > '~') return false;
  return true;
}

static Result<std::unique_ptr<RpcStream>> request_directory(BuildKitSession& session,
                                                            const DirectoryRequest& request) {
  RpcHeaders headers{{"dir-name", request.name}};
  // gRPC metadata must be printable ASCII. Other values are URL-encoded, which "KEY-encoded" announces.
  const auto add = [&headers](const std::string& key, const std::vector<std::string>& values) {
    const bool ascii = is_ascii(values);
    for (const auto& value : values) headers.emplace(key, ascii ? value : url_encode(value));
    if (!ascii) headers.emplace(key + "-encoded", "1");
  };
  if (request.paths) add("followpaths", *request.paths);
  add("exclude-patterns", request.exclude);
  return session.open("/moby.filesync.v1.FileSync/DiffCopy", std::move(headers));
}

Task<Result<std::map<std::string, std::string>>> receive_small_files(BuildKitSession& session,
                                                                     DirectoryRequest request,
                                                                     ReceiveProgress on_progress) {
  CO_TRY(const auto stream, request_directory(session, request));
  co_return co_await receive_small_files(*stream, std::move(on_progress));
}

Task<Result<ReceivedDirectory>> receive_directory(Loop& loop, BuildKitSession& session,
                                                  DirectoryRequest request, std::string root,
                                                  EncodedFileList known_entries,
                                                  ReceiveProgress on_progress) {
  CO_TRY(const auto stream, request_directory(session, request));
  co_return co_await receive_directory(loop, *stream, std::move(root), std::move(known_entries),
                                       std::move(on_progress));
}

}  // namespace panal
