#include "builder/buildkit/remote_sources.h"

namespace panal {

Error unsupported_definition() {
  return {Code::kUnsupported, "LLB definitions are not supported: only Dockerfiles can be built"};
}

// Returns the URL that an LLB definition downloads. It fails unless the definition has one remote source and
// runs no command. buildx adds a file operation that unpacks an archive, which the download does by itself.
static Result<std::string> remote_source_url(const buildkit::Definition& definition) {
  // These are the source, that file operation, and the terminal operation that ends every LLB definition.
  constexpr int kMaxOperations = 3;
  std::vector<buildkit::OpSource> sources;
  for (const auto& bytes : definition.ops()) {
    buildkit::Op op;
    if (!op.ParseFromString(bytes) || !op.exec().empty()) return fail(unsupported_definition());
    if (op.has_source()) sources.push_back(op.source());
  }
  if (sources.size() != 1 || definition.ops_size() > kMaxOperations) return fail(unsupported_definition());

  const std::string& identifier = sources[0].identifier();
  if (identifier.starts_with("http://") || identifier.starts_with("https://")) return identifier;
  const auto url = sources[0].attributes().find("git.fullurl");
  if (!identifier.starts_with("git://") || url == sources[0].attributes().end())
    return fail(unsupported_definition());
  // The fragment of the identifier, "#ref:subdir", is appended to the repository's URL.
  return url->second + identifier.substr(std::min(identifier.find('#'), identifier.size()));
}

Task<Result<std::string>> RemoteSources::fetch(buildkit::Definition definition, BuildClient& client) {
  CO_TRY(const std::string url, remote_source_url(definition));
  auto lock = co_await fetch_mutex_.lock(loop_);
  if (cancelled_) co_return fail(Code::kCancelled, "context canceled");
  Build& download = *downloads_.emplace_back(builder_.create_build({}, &client));
  CO_TRY(const std::string root, co_await download.open_remote_files(url));
  const std::string ref = "source-" + std::to_string(downloads_.size());
  roots_[ref] = root;
  co_return ref;
}

Result<std::string> RemoteSources::read(const std::string& ref, const std::string& path) const {
  const auto root = roots_.find(ref);
  if (root == roots_.end())
    return fail(Code::kUnsupported, "reading the files of a build result is not supported");
  return layers_.read_in_root(root->second, path);
}

void RemoteSources::cancel() {
  cancelled_ = true;
  for (const auto& download : downloads_) download->cancel();
}

Task<void> RemoteSources::close() {
  cancel();
  auto lock = co_await fetch_mutex_.lock(loop_);
  roots_.clear();
  for (const auto& download : downloads_) co_await download->close();
}

}  // namespace panal
