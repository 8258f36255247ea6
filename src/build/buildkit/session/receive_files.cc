#include "build/buildkit/session/receive_files.h"

#include "base/text.h"

namespace panal {

static bool is_ascii(const std::vector<std::string>& values) {
  for (const auto& value : values)
    for (const char c : value)
      if (c < ' ' || c > '~') return false;
  return true;
}

static Result<std::unique_ptr<RpcStream>> ask_for(KitSession& session, const FolderWish& wish) {
  RpcHeaders headers{{"dir-name", wish.name}};
  const auto add = [&headers](const std::string& key, const std::vector<std::string>& values) {
    const bool plain = is_ascii(values);
    for (const auto& value : values) headers.emplace(key, plain ? value : url_encode(value));
    if (!plain) headers.emplace(key + "-encoded", "1");
  };
  if (wish.paths) add("followpaths", *wish.paths);
  add("exclude-patterns", wish.exclude);
  return session.open("/moby.filesync.v1.FileSync/DiffCopy", std::move(headers));
}

Task<Result<std::map<std::string, std::string>>> receive_texts(KitSession& session, FolderWish wish,
                                                               BytesCame came) {
  CO_TRY(const auto stream, ask_for(session, wish));
  co_return co_await receive_texts(*stream, std::move(came));
}

Task<Result<std::vector<kit::Stat>>> receive_folder(Loop& loop, KitSession& session, FolderWish wish,
                                                    std::string root, std::vector<kit::Stat> known,
                                                    BytesCame came) {
  CO_TRY(const auto stream, ask_for(session, wish));
  co_return co_await receive_folder(loop, *stream, std::move(root), std::move(known), std::move(came));
}

}  // namespace panal
