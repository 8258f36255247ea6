#include "builder/buildkit/outputs.h"

#include <set>

#include "base/text.h"

namespace panal {

namespace {

std::unexpected<Error> unsupported(const std::string& what) {
  return fail(Code::kUnsupported, what.substr(0, 128) + " is not supported");
}

// "moby" is the exporter that clients request from a Docker engine for its own image store.
std::optional<BuildOutput::Kind> output_kind(const std::string& type) {
  if (type == "moby" || type == "image") return BuildOutput::Kind::kImage;
  if (type == "local") return BuildOutput::Kind::kDirectory;
  if (type == "tar") return BuildOutput::Kind::kTar;
  if (type == "docker" || type == "oci") return BuildOutput::Kind::kArchive;
  return std::nullopt;
}

// Accepts "annotation.KEY", "annotation-manifest[linux/arm64].KEY" and "annotation-index.KEY". Returns false
// for any other name.
bool apply_annotation_option(BuildOutput& out, std::string_view name, const std::string& value) {
  if (constexpr std::string_view kIndex = "annotation-index."; name.starts_with(kIndex)) {
    out.index_annotations[std::string(name.substr(kIndex.size()))] = value;
    return true;
  }
  for (const std::string_view prefix : {"annotation", "-manifest"})
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  std::string platform;
  if (const size_t close = name.find("]."); name.starts_with('[') && close != name.npos) {
    platform = name.substr(1, close - 1);
    name.remove_prefix(close + 1);
  }
  if (!name.starts_with('.') || name.size() == 1) return false;
  out.annotations[platform][std::string(name.substr(1))] = value;
  return true;
}

// Returns whether an option can be ignored silently. It either concerns the client, attestations or an image
// store that this engine does not have, or its value describes what the engine does anyway.
bool can_ignore_silently(const std::string& name, const std::string& value) {
  // "danging" is BuildKit's own spelling.
  static const std::set<std::string> kAnyValue = {"attestation-inline",
                                                  "attestation-prefix",
                                                  "buildinfo",
                                                  "buildinfo-attrs",
                                                  "compression-level",
                                                  "context",
                                                  "danging-name-empty-only",
                                                  "dangling-name-prefix",
                                                  "force-compression",
                                                  "load",
                                                  "name-canonical",
                                                  "oci-artifact",
                                                  "prefer-image-digest",
                                                  "prefer-nondist-layers",
                                                  "registry.insecure",
                                                  "rewrite-timestamp",
                                                  "store",
                                                  "unpack"};
  if (name == "compression") return value == "gzip";
  if (name == "oci-mediatypes") return value.empty() || parse_bool(value) == true;
  if (name == "mode") return value == "copy" || value == "delete";  // the client deletes the other files
  return kAnyValue.contains(name);
}

// An option without a value is true.
Result<bool> parse_bool_option(const std::string& name, const std::string& value) {
  const auto parsed = value.empty() ? true : parse_bool(value);
  if (!parsed)
    return fail(Code::kInvalid, "non-bool value specified for " + name + ": " + value.substr(0, 64));
  return *parsed;
}

// Applies one attribute of an exporter. An option that is unknown or does not apply to this kind of output is
// added to `ignored`, unless it can be ignored silently.
Result<> apply_output_option(BuildOutput& out, const std::string& name, const std::string& value) {
  using Kind = BuildOutput::Kind;
  const bool exports_files = out.kind == Kind::kDirectory || out.kind == Kind::kTar;
  if (name == "name" && !exports_files) {
    for (const auto& image_name : split(value, ','))
      if (!image_name.empty()) out.names.push_back(image_name);
  } else if (name.starts_with("annotation") && !exports_files) {
    if (!apply_annotation_option(out, name, value)) return unsupported("--output with " + name + "=" + value);
  } else if (name == "push" && out.kind == Kind::kImage) {
    TRY(out.push, parse_bool_option(name, value));
  } else if (name == "push-by-digest" && out.kind == Kind::kImage) {
    TRY(out.by_digest, parse_bool_option(name, value));
  } else if (name == "platform-split" && exports_files) {
    TRY(out.platform_split, parse_bool_option(name, value));
  } else if (name == "tar" && out.kind == Kind::kArchive) {
    // With tar=false, the image is written to a directory instead of an archive.
    if (parse_bool(value) == false) out.kind = Kind::kLayout;
  } else if (name == "source-date-epoch") {
    out.source_date_epoch = value;
  } else if (!can_ignore_silently(name, value)) {
    out.ignored.push_back((name + "=" + value).substr(0, 128));
  }
  return {};
}

// Rejects the features of a request that the builder lacks. Entitlements are the values of --allow.
Result<> check_request(const buildkit::SolveRequest& request) {
  for (const auto& entitlement : request.entitlements())
    if (entitlement != "network.host") return unsupported("--allow " + entitlement);
  if (request.source_policy().rules_size() > 0) return unsupported("a source policy");
  if (request.proxy_network()) return unsupported("the proxy network");
  return {};
}

}  // namespace

Result<std::vector<BuildOutput>> parse_outputs(const buildkit::SolveRequest& request) {
  TRYV(check_request(request));
  std::vector<BuildOutput> out;
  std::vector<buildkit::Typed> exporters(request.exporters().begin(), request.exporters().end());
  // Older clients send their only exporter in separate fields.
  if (exporters.empty() && !request.first_exporter().empty()) {
    exporters.emplace_back().set_type(request.first_exporter());
    *exporters.back().mutable_attributes() = request.first_attributes();
  }
  for (const auto& exporter : exporters) {
    const auto kind = output_kind(exporter.type());
    if (!kind) return unsupported("--output type=" + exporter.type());
    BuildOutput& output = out.emplace_back();
    output.kind = *kind;
    for (const auto& [name, value] : exporter.attributes()) TRYV(apply_output_option(output, name, value));
    if (output.push && output.names.empty())
      return fail(Code::kInvalid, "tag is needed when pushing to registry");
  }
  return out;
}

}  // namespace panal
