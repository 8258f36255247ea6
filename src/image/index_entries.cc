#include "image/index_entries.h"

#include "base/json.h"
#include "image/reference.h"

namespace panal {

static std::string text_member(const Json& object, std::string_view key) {
  const Json* value = object.is_object() ? object.get_object().if_contains(key) : nullptr;
  return value && value->is_string() ? str(*value) : "";
}

// Returns the digest of the manifest that an attestation describes, from BuildKit's annotation. Returns ""
// for other entries.
static std::string attestation_subject(const Json& entry) {
  const Json* annotations = entry.is_object() ? entry.get_object().if_contains("annotations") : nullptr;
  return annotations ? text_member(*annotations, "vnd.docker.reference.digest") : "";
}

static JsonArray* entries_of(Json& index) {
  Json* entries = index.is_object() ? index.get_object().if_contains("manifests") : nullptr;
  return entries ? entries->if_array() : nullptr;
}

std::vector<AttestationEntry> list_attestations(std::string_view index) {
  auto json = parse_json(index);
  const JsonArray* entries = json ? entries_of(*json) : nullptr;
  if (!entries) return {};
  std::vector<AttestationEntry> out;
  for (const Json& entry : *entries) {
    AttestationEntry attestation{.digest = text_member(entry, "digest"),
                                 .subject = attestation_subject(entry)};
    if (!is_valid_digest(attestation.digest) || !is_valid_digest(attestation.subject)) continue;
    const Json* size = entry.get_object().if_contains("size");
    if (size && size->is_int64()) attestation.size_bytes = size->get_int64();
    out.push_back(std::move(attestation));
  }
  return out;
}

std::vector<IndexEntry> list_images(std::string_view index) {
  auto entries = parse_index(index);
  return entries && *entries ? std::move(**entries) : std::vector<IndexEntry>{};
}

Result<std::string> rewrite_index(const std::string& index, const std::map<std::string, IndexEntry>& kept) {
  TRY(Json json, parse_json(index));
  JsonArray* entries = entries_of(json);
  if (!entries) return fail(Code::kInvalid, "image index: it lists no manifests");
  const auto is_unchanged = [&kept](const std::string& digest) {
    const auto found = kept.find(digest);
    return found != kept.end() && found->second.digest == digest;
  };

  JsonArray rewritten;
  for (Json entry : *entries) {
    const auto target = kept.find(text_member(entry, "digest"));
    const std::string subject = attestation_subject(entry);
    if (target == kept.end() || (!subject.empty() && !is_unchanged(subject))) continue;
    if (!is_unchanged(target->first)) {
      JsonObject& descriptor = entry.get_object();
      descriptor["mediaType"] = target->second.media_type;
      descriptor["digest"] = target->second.digest;
      descriptor["size"] = target->second.size_bytes;
      descriptor.stable_erase("data");  // an embedded copy of the old manifest
    }
    rewritten.push_back(std::move(entry));
  }
  // An unchanged index keeps its exact text, and therefore its digest.
  if (rewritten == *entries) return index;
  *entries = std::move(rewritten);
  return dump(json);
}

}  // namespace panal
