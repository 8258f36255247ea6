#include "client/image_reference.h"

#include "base/text.h"

namespace panal::client {

std::string ImageReference::to_string() const {
  return repository + (tag.empty() ? "" : ":" + tag) + (digest.empty() ? "" : "@" + digest);
}

ImageReference split_reference(const std::string& text) {
  ImageReference out{text, "", ""};
  if (const size_t at = text.find('@'); at != text.npos) {
    out.digest = text.substr(at + 1);
    out.repository.resize(at);
  }
  // A colon before a slash belongs to the registry's port, not to a tag.
  const size_t colon = out.repository.rfind(':');
  if (colon != text.npos && out.repository.find('/', colon) == text.npos) {
    out.tag = out.repository.substr(colon + 1);
    out.repository.resize(colon);
  }
  return out;
}

Result<ImageReference> split_checked_reference(const std::string& text) {
  ImageReference name = split_reference(text);
  if (name.to_string() == text) return name;
  return fail(Code::kInvalid, "invalid reference format: the " +
                                  std::string(text.ends_with('@') ? "digest" : "tag") + " of \"" + text +
                                  "\" is empty");
}

Result<ImageReference> split_new_image_name(const std::string& text) {
  TRY(ImageReference name, split_checked_reference(text));
  if (!name.digest.empty()) return fail(Code::kInvalid, "refusing to create a tag with a digest reference");
  return name;
}

std::string qualify_repository(const std::string& repository) {
  const std::string first = repository.substr(0, repository.find('/'));
  // As in Docker, the first component is a registry only if it has a dot, a port or an uppercase letter, or
  // is "localhost".
  const bool has_host = first != repository && (first.find_first_of(".:") != first.npos ||
                                                first == "localhost" || lower(first) != first);
  if (has_host && first != "docker.io" && first != "index.docker.io") return repository;
  const std::string path = has_host ? repository.substr(first.size() + 1) : repository;
  return "docker.io/" + std::string(path.contains('/') ? "" : "library/") + path;
}

}  // namespace panal::client
