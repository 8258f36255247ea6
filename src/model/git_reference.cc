#include "model/git_reference.h"

#include "base/text.h"

namespace panal {

bool is_git_repository(const std::string& text) {
  const std::string address = text.substr(0, text.find_first_of("#?"));
  const bool is_http = address.starts_with("http://") || address.starts_with("https://");
  return address.starts_with("git://") || address.starts_with("git@") || address.starts_with("ssh://") ||
         address.starts_with("github.com/") || (is_http && address.ends_with(".git"));
}

// Sets `field`, and fails if the fragment or another query parameter has given it a different value.
static Result<> set_once(const char* name, std::string& field, const std::string& value) {
  if (!field.empty() && field != value)
    return fail(Code::kInvalid, std::string(name) + " conflicts: \"" + field.substr(0, 128) + "\" vs \"" +
                                    value.substr(0, 128) + "\"");
  field = value;
  return {};
}

static Result<bool> parse_git_bool(const std::string& key, const std::string& value) {
  const std::string word = lower(value);
  if (word.empty() || word == "true" || word == "t" || word == "1") return true;
  if (word == "false" || word == "f" || word == "0") return false;
  return fail(Code::kInvalid, "invalid " + key + " value: \"" + value.substr(0, 64) + "\"");
}

static std::string with_prefix(const std::string& prefix, const std::string& name) {
  return name.starts_with(prefix) ? name : prefix + name;
}

static Result<> apply_git_query(GitReference& out, const std::string& key, const std::string& value) {
  if (key == "keep-git-dir") {
    TRY(out.keep_git_dir, parse_git_bool(key, value));
    return {};
  }
  if (key == "submodules") {
    TRY(out.submodules, parse_git_bool(key, value));
    return {};
  }
  if (value.empty()) return fail(Code::kInvalid, "query \"" + key.substr(0, 64) + "\" has no value");
  if (key == "ref") return set_once("ref", out.ref, value);
  if (key == "tag") return set_once("ref", out.ref, with_prefix("refs/tags/", value));
  if (key == "branch") return set_once("ref", out.ref, with_prefix("refs/heads/", value));
  if (key == "subdir") return set_once("subdir", out.subdir, value);
  if (key == "commit" || key == "checksum") return set_once("commit", out.commit, value);
  return fail(Code::kInvalid, "unexpected query \"" + key.substr(0, 64) + "\"");
}

Result<GitReference> parse_git_reference(const std::string& text) {
  GitReference out;
  const size_t hash = text.find('#');
  const std::string address = text.substr(0, hash);
  const std::string fragment = hash == std::string::npos ? "" : text.substr(hash + 1);
  const size_t colon = fragment.find(':');
  out.ref = fragment.substr(0, colon);
  if (colon != std::string::npos) out.subdir = fragment.substr(colon + 1);
  const size_t query = address.find('?');
  out.url = address.substr(0, query);
  if (out.url.starts_with("github.com/")) out.url = "https://" + out.url;
  if (query == std::string::npos) return out;
  for (const auto& field : split(address.substr(query + 1), '&')) {
    if (field.empty()) continue;
    const size_t equals = field.find('=');
    const std::string value =
        equals == std::string::npos ? "" : url_decode(field.substr(equals + 1), /*plus_is_space=*/true);
    TRYV(apply_git_query(out, field.substr(0, equals), value));
  }
  return out;
}

}  // namespace panal
