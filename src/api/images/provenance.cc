#include "api/images/provenance.h"

#include <algorithm>
#include <set>

#include "api/images/platform_param.h"
#include "base/fd.h"
#include "base/json_path.h"
#include "engine/images/multi_platform_store.h"
#include "image/reference.h"

namespace panal {

// ---- Identity

void add_identity(const NamedImage& image, JsonObject& object) {
  std::set<std::string> repositories;
  for (const std::string& repo_digest : image.repo_digests())
    if (const auto ref = parse_reference(repo_digest)) repositories.insert(ref->domain + "/" + ref->path);
  JsonArray pulls;
  for (const std::string& repository : repositories) pulls.push_back(JsonObject{{"Repository", repository}});

  JsonObject identity;
  if (!pulls.empty()) identity["Pull"] = std::move(pulls);
  if (!image.image->build_ref.empty())
    identity["Build"].emplace_array().push_back(
        JsonObject{{"Ref", image.image->build_ref}, {"CreatedAt", rfc3339(image.image->built_at)}});
  if (!identity.empty()) object["Identity"] = std::move(identity);
}

void add_manifest_identities(ApiDeps& deps, const NamedImage& image, JsonArray& manifests) {
  for (const NamedImage& variant : deps.images.catalog().variants_of(image))
    for (Json& manifest : manifests)
      if (string_at(manifest, {"ID"}) == variant.variant->digest)
        add_identity(variant, manifest.at("ImageData").get_object());
}

// ---- Attestations

static constexpr const char* kPredicateTypeAnnotation = "in-toto.io/predicate-type";
// The response is built in memory. The SBOM of a large image has a few megabytes.
static constexpr size_t kMaxStatementBytes = 64 << 20;

// Returns the statements about the image's selected variant, without their content. An empty set of `types`
// selects all of them.
static Result<JsonArray> find_statements(const NamedImage& image, const std::set<std::string>& types) {
  JsonArray statements;
  if (!image.multi) return statements;
  for (const ImageAttestation& attestation : image.multi->attestations) {
    if (attestation.subject != image.variant->digest) continue;
    TRY(const Json manifest, parse_json(attestation.manifest));
    for (const Json& layer : array_at(manifest, {"layers"})) {
      const std::string type = string_at(layer, {"annotations", kPredicateTypeAnnotation});
      // Only the digests in `blobs` were validated, and a digest becomes a file name.
      const bool is_stored =
          std::ranges::find(attestation.blobs, string_at(layer, {"digest"})) != attestation.blobs.end();
      if (is_stored && !type.empty() && (types.empty() || types.contains(type)))
        statements.push_back(JsonObject{{"Descriptor", layer}, {"PredicateType", type}});
    }
  }
  return statements;
}

// Adds the content of each statement from its blob, up to kMaxStatementBytes in total. This function blocks.
static Result<> read_statements(const LayerStore& layers, JsonArray& statements) {
  size_t remaining_bytes = kMaxStatementBytes;
  for (Json& statement : statements) {
    const std::string digest = string_at(statement, {"Descriptor", "digest"});
    const auto text = read_file(layers.blob_path(digest), remaining_bytes);
    auto content = text ? parse_json(*text) : fail(text.error());
    if (!content)
      return fail(Code::kInternal,
                  "failed to read attestation statement " + digest + ": " + content.error().message);
    remaining_bytes -= text->size();
    statement.get_object()["Statement"] = std::move(*content);
  }
  return {};
}

Task<Result<>> list_attestations(ApiDeps& deps, Call& call) {
  constexpr int kFirstMinorVersion = 55;
  const HttpRequest& request = call.request();
  if (api_minor_version(request) < kFirstMinorVersion) co_return fail(Code::kNotFound, "page not found");
  CO_TRY(const auto platform, read_platform_param(request, kFirstMinorVersion));
  std::set<std::string> types;
  for (const std::string& type : query_values(request, "type"))
    if (!trim(type).empty()) types.emplace(trim(type));

  CO_TRY(const NamedImage named, deps.images.resolve(call.arg()));
  const auto selected = platform ? deps.images.catalog().select_platform(named, *platform) : named;
  if (!selected) co_return missing_platform_error(call.arg(), named, *platform);
  CO_TRY(JsonArray statements, find_statements(*selected, types));
  if (request.flag("statement")) {
    const auto read = [&] { return read_statements(deps.layers, statements); };
    CO_TRYV(co_await blocking(deps.loop, read, Lane::kLong));
  }
  co_return co_await call.reply_json(200, statements);
}

}  // namespace panal
