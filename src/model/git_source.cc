#include "model/git_source.h"

#include <algorithm>

#include "base/path.h"
#include "model/git_reference.h"

namespace panal {

static constexpr size_t kMaxGitAddressBytes = 2048;

std::string GitRepository::name() const {
  std::string path = url;
  while (path.ends_with('/')) path.pop_back();
  if (path.ends_with(".git")) path.resize(path.size() - 4);
  path.erase(0, path.find_last_of("/:") + 1);
  return is_valid_name(path, 1) ? path : "repository";
}

std::string GitAddress::to_string() const {
  const std::string fragment = repository.ref + (pattern.empty() ? "" : ":" + pattern);
  return repository.url + (repository.has_submodules ? "" : "?submodules=false") +
         (fragment.empty() ? "" : "#" + fragment);
}

// USER@HOST:PATH
static bool has_scp_syntax(const std::string& text) {
  const size_t at = text.find('@'), colon = text.find(':');
  return at > 0 && at < colon && colon < text.find('/') && !text.starts_with('-');
}

bool is_git_address(const std::string& text) {
  return text.contains("://") || text.starts_with("github.com/") || has_scp_syntax(text);
}

static Result<> check_git_url(const std::string& url) {
  const size_t end = url.find("://");
  if (end == url.npos && has_scp_syntax(url) && !url.contains(' ')) return {};
  const std::string scheme = end == url.npos ? "" : url.substr(0, end);
  if (scheme != "https" && scheme != "http" && scheme != "ssh" && scheme != "git")
    return fail(Code::kInvalid,
                "a repository's URL starts with https://, http://, ssh://, git:// or USER@HOST:");
  const std::string authority = url.substr(end + 3, url.find('/', end + 3) - end - 3);
  const size_t at = authority.rfind('@');
  if (at != authority.npos && (scheme != "ssh" || authority.find(':') < at))
    return fail(Code::kInvalid,
                "a URL is shown in messages, so it cannot have credentials: use --token-file");
  if (authority.empty() || authority.starts_with('-') || url.contains(' '))
    return fail(Code::kInvalid, "invalid URL of a repository: " + url);
  return {};
}

Result<GitAddress> parse_git_address(const std::string& text) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  if (text.size() > kMaxGitAddressBytes || text != to_utf8(text) || std::ranges::any_of(text, is_control))
    return fail(Code::kInvalid, "a repository's URL must be printable text of at most 2048 bytes");
  TRY(const GitReference reference, parse_git_reference(text));
  TRYV(check_git_url(reference.url));
  if (!reference.commit.empty() || reference.keep_git_dir)
    return fail(Code::kUnsupported, "commit, checksum and keep-git-dir apply only to builds");

  const std::string &ref = reference.ref, &pattern = reference.subdir;
  if (ref.starts_with('-') || ref.starts_with('+') || ref.find_first_of(" *?[\\^~:") != ref.npos ||
      ref != to_utf8(ref) || std::ranges::any_of(ref, is_control))
    return fail(Code::kInvalid, "invalid branch or tag \"" + to_utf8(ref) + "\": write URL#REF:DIRECTORY");
  if (pattern.contains("**") || pattern.find_first_of("[{") != pattern.npos)
    return fail(Code::kUnsupported, "a pattern has only * and ?, which match within one directory's name");
  if (std::ranges::count(split(pattern, '/'), "..") > 0 || pattern != to_utf8(pattern) ||
      std::ranges::any_of(pattern, is_control))
    return fail(Code::kInvalid, "the pattern must name directories in the repository");
  return GitAddress{{reference.url, ref, reference.submodules}, clean_path(pattern)};
}

}  // namespace panal
