#include "image/config.h"

#include <fstream>

#include "base/fd.h"
#include "base/text.h"
#include "image/reference.h"
#include "model/image_json.h"

namespace panal {

struct RootFs {
  std::string type;
  std::vector<std::string> diff_ids;
};
template <class A>
void fields(A& a, RootFs& r) {
  a("type", r.type);
  a("diff_ids", r.diff_ids);
}
struct ConfigFile {
  std::string architecture, os, variant, author, created, comment;
  ContainerConfig config;
  RootFs rootfs;
  std::vector<HistoryEntry> history;
};
template <class A>
void fields(A& a, ConfigFile& file) {
  a("architecture", file.architecture);
  a("os", file.os);
  a.opt("variant", file.variant);
  a.opt("author", file.author);
  a.opt("created", file.created);
  a.opt("comment", file.comment);
  a("config", file.config);
  a("rootfs", file.rootfs);
  a.opt("history", file.history);
}

// Converts a Cmd, Entrypoint or Shell that is a string into a list of one element. Old builders wrote a
// string where the specification has a list.
static void wrap_command_strings(Json& file) {
  const Json* config = file.is_object() ? find_field(file.get_object(), "config") : nullptr;
  if (!config || !config->is_object()) return;
  for (const char* key : {"Cmd", "Entrypoint", "Shell"}) {
    auto* value = const_cast<Json*>(find_field(config->get_object(), key));
    if (value && value->is_string()) *value = JsonArray(1, *value);
  }
}

Result<Image> image_from_config(const std::string& config_json, const std::string& digest,
                                const LayerStore& hasher) {
  auto json = parse_json(config_json);
  if (!json) return fail(wrap("image config", json.error()));
  wrap_command_strings(*json);
  auto parsed = from_json<ConfigFile>(*json);
  if (!parsed) return fail(wrap("image config", parsed.error()));
  ConfigFile& file = *parsed;
  Image image;
  image.id = digest;
  image.config_json = config_json;
  image.architecture = file.architecture;
  image.os = file.os.empty() ? "linux" : file.os;
  image.variant = file.variant;
  image.author = file.author;
  image.created = file.created;
  image.comment = file.comment;
  image.config = file.config;
  image.history = file.history;
  if (image.os != "linux")
    return fail(Code::kInvalid,
                "image operating system \"" + image.os + "\" cannot be used on this platform");
  image.diff_ids = file.rootfs.diff_ids;
  // An image may have at most 127 layers. The message is Docker's.
  if (image.diff_ids.size() > 127) return fail(Code::kInvalid, "max depth exceeded");
  // Chain IDs follow "Layer ChainID" in config.md of the OCI image specification.
  for (const auto& diff : image.diff_ids) {
    if (!diff.starts_with("sha256:")) return fail(Code::kInvalid, "image config: invalid diff id " + diff);
    image.chain_ids.push_back(image.chain_ids.empty() ? diff
                                                      : hasher.sha256(image.chain_ids.back() + " " + diff));
  }
  return image;
}

struct Descriptor {
  std::string media_type, digest;
  int64_t size = 0;
  std::map<std::string, std::string> annotations;
};
template <class A>
void fields(A& a, Descriptor& d) {
  a("mediaType", d.media_type);
  a("digest", d.digest);
  a("size", d.size);
  a.opt("annotations", d.annotations);
}
struct Manifest {
  int schema_version = 2;
  std::string media_type;
  Descriptor config;
  std::vector<Descriptor> layers, manifests;
};
template <class A>
void fields(A& a, Manifest& manifest) {
  a("schemaVersion", manifest.schema_version);
  a("mediaType", manifest.media_type);
  a.opt("config", manifest.config);
  a.opt("layers", manifest.layers);
  a.opt("manifests", manifest.manifests);
}

LayerBlob describe_layer_blob(const std::string& file, std::string digest, int64_t size_bytes) {
  std::ifstream in(file, std::ios::binary);
  std::string head(4, '\0');
  in.read(head.data(), static_cast<std::streamsize>(head.size()));
  head.resize(static_cast<size_t>(in.gcount()));
  // These are the magic numbers of gzip and zstd.
  return {std::move(digest), size_bytes,
          head.starts_with("\x1f\x8b") ? "+gzip"
          : head == "\x28\xb5\x2f\xfd" ? "+zstd"
                                       : ""};
}

std::string make_manifest(const std::string& config_digest, size_t config_size,
                          const std::vector<LayerBlob>& layers) {
  Manifest manifest;
  manifest.media_type = "application/vnd.oci.image.manifest.v1+json";
  manifest.config = {
      "application/vnd.oci.image.config.v1+json", config_digest, static_cast<int64_t>(config_size), {}};
  for (const auto& layer : layers)
    manifest.layers.push_back(
        {"application/vnd.oci.image.layer.v1.tar" + layer.compression, layer.digest, layer.size_bytes, {}});
  return encode_json(manifest);
}

// Returns the media type of a layer with `compression`, in the family of the old media type. OCI appends
// "+gzip", and Docker appends ".gzip".
static std::string layer_media_type(const std::string& old_media_type, const std::string& compression) {
  if (!old_media_type.starts_with("application/vnd.docker."))
    return "application/vnd.oci.image.layer.v1.tar" + compression;
  return "application/vnd.docker.image.rootfs.diff.tar" +
         (compression.empty() ? "" : "." + compression.substr(1));
}

Result<std::string> manifest_with_layers(const std::string& manifest, const std::vector<LayerBlob>& layers) {
  TRY(Json json, parse_json(manifest));
  Json* list = json.is_object() ? json.get_object().if_contains("layers") : nullptr;
  if (!list || !list->is_array() || list->get_array().size() != layers.size())
    return fail(Code::kInvalid, "image manifest: expected " + std::to_string(layers.size()) + " layers");
  bool changed = false;
  for (size_t i = 0; i < layers.size(); ++i) {
    Json& entry = list->get_array()[i];
    if (!entry.is_object()) return fail(Code::kInvalid, "image manifest: invalid layer");
    JsonObject& descriptor = entry.get_object();
    if (str(descriptor["digest"]) == layers[i].digest) continue;
    descriptor["mediaType"] = layer_media_type(str(descriptor["mediaType"]), layers[i].compression);
    descriptor["digest"] = layers[i].digest;
    descriptor["size"] = layers[i].size_bytes;
    changed = true;
  }
  // An unchanged manifest keeps its exact text, and therefore its digest.
  return changed ? dump(json) : manifest;
}

Result<std::string> manifest_with_annotations(const std::string& manifest,
                                              const std::map<std::string, std::string>& annotations) {
  if (annotations.empty()) return manifest;
  TRY(Json json, parse_json(manifest));
  if (!json.is_object()) return fail(Code::kInvalid, "image manifest: expected a JSON object");
  Json& existing = json.get_object()["annotations"];
  if (!existing.is_object()) existing = JsonObject();
  for (const auto& [name, value] : annotations) existing.get_object()[name] = value;
  return dump(json);
}

Result<ManifestInfo> parse_manifest(const std::string& json) {
  TRY(auto manifest, decode_json<Manifest>(json));
  ManifestInfo info;
  info.config_digest = manifest.config.digest;
  info.config_size = manifest.config.size;
  // Digests become file names, so they must be validated.
  if (!is_valid_digest(manifest.config.digest))
    return fail(Code::kInvalid, "image manifest: invalid config digest");
  if (manifest.config.size < 0) return fail(Code::kInvalid, "image manifest: invalid size");
  info.config_media_type = manifest.config.media_type;
  for (const auto& layer : manifest.layers) {
    if (!is_valid_digest(layer.digest)) return fail(Code::kInvalid, "image manifest: invalid layer digest");
    if (layer.size < 0) return fail(Code::kInvalid, "image manifest: invalid size");
  }
  for (const auto& layer : manifest.layers) {
    info.layer_digests.push_back(layer.digest);
    info.layer_sizes.push_back(layer.size);
  }
  return info;
}

std::string make_import_config(const std::string& diff_id, const ContainerConfig& config,
                               const std::string& message, const std::string& created,
                               const ImagePlatform& platform) {
  ConfigFile file;
  file.architecture = platform.architecture;
  file.os = platform.os;
  file.variant = platform.variant;
  file.created = created;
  file.comment = message;
  file.config = config;
  file.rootfs = {"layers", {diff_id}};
  file.history.push_back({created, "", "", message, false});
  return encode_json(file);
}

std::string make_commit_config(CommitConfigInput input) {
  ConfigFile file;
  file.architecture = input.platform.architecture;
  file.os = input.platform.os;
  file.variant = input.platform.variant;
  file.author = input.entry.author;
  file.created = input.entry.created;
  file.comment = input.entry.comment;
  file.config = std::move(input.config);
  file.rootfs = {"layers", std::move(input.diff_ids)};
  file.history = std::move(input.history);
  file.history.push_back(std::move(input.entry));
  return encode_json(file);
}

}  // namespace panal
