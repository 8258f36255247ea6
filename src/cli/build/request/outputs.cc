// Adds the exporters and the cache imports and exports to a build request.
#include <unistd.h>

#include <algorithm>

#include "base/text.h"
#include "cli/build/request/build_request.h"
#include "cli/build/session/content_store.h"
#include "cli/options/key_values.h"

namespace panal::cli {

using Attributes = std::map<std::string, std::string>;

Result<Attributes> parse_attributes(const std::string& text) {
  TRY(const auto fields, split_csv_fields(text));
  Attributes out;
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    if (equals == field.npos) return fail(Code::kInvalid, "invalid value " + field + ": expected KEY=VALUE");
    out[lower(trim(field.substr(0, equals)))] = field.substr(equals + 1);
  }
  return out;
}

// Removes the attribute and returns its value, or an empty string if it is absent.
static std::string extract_attribute(Attributes& attributes, const std::string& name) {
  const auto node = attributes.extract(name);
  return node ? node.mapped() : "";
}

// A value without attributes is a destination directory, and "-" is a tar archive on stdout.
static Result<Attributes> parse_output(const std::string& text) {
  if (text == "-") return Attributes{{"type", "tar"}, {"dest", "-"}};
  if (!text.contains('=') && !text.contains(',')) return Attributes{{"type", "local"}, {"dest", text}};
  TRY(Attributes out, parse_attributes(text));
  if (out["type"].empty()) return fail(Code::kInvalid, "type is required for output");
  return out;
}

// Converts "KEY=VALUE", "manifest:KEY=VALUE" and "manifest[linux/arm64]:KEY=VALUE" to exporter attributes.
static Result<Attributes> parse_annotations(const Args& args) {
  Attributes out;
  for (const auto& text : args.get_list("annotation")) {
    const size_t equals = text.find('=');
    if (equals == text.npos || equals == 0)
      return fail(Code::kInvalid, "invalid annotation " + text + ": expected KEY=VALUE");
    std::string key = text.substr(0, equals), levels;
    const size_t colon = key.find(':');
    const std::string prefix = key.substr(0, std::min(key.find('['), colon));
    if (colon != key.npos && (prefix.starts_with("manifest") || prefix.starts_with("index"))) {
      levels = key.substr(0, colon);
      key.erase(0, colon + 1);
    }
    // Without a prefix, the loop runs once with an empty level, which gives "annotation.KEY".
    for (const auto& level : split(levels, ','))
      out["annotation" + (level.empty() ? "" : "-" + level) + "." + key] = text.substr(equals + 1);
  }
  return out;
}

// The type "local" writes a directory. The other types write an archive, by default to stdout.
static Result<> validate_destination(const std::string& type, const std::string& dest) {
  if (type == "local" && dest.empty()) return fail(Code::kInvalid, "dest is required for local exporter");
  if (type == "local" && dest == "-") return fail(Code::kInvalid, "dest cannot be stdout for local exporter");
  if (type != "local" && (dest.empty() || dest == "-") && ::isatty(1))
    return fail(Code::kInvalid,
                "dest file is required for " + type + " exporter. refusing to write to console");
  return {};
}

// Adds the exporter and the local destination for one output. The "moby" exporter stores the image in the
// daemon. It serves the types "image" and "registry", and "docker" without a destination.
static Result<> add_output(Attributes output, const std::string& tags, const Attributes& annotations,
                           BuildRequest& build) {
  std::string type = extract_attribute(output, "type");
  const std::string dest = extract_attribute(output, "dest");
  // This type only fills the build cache, so it needs no exporter.
  if (type == "cacheonly") return {};
  if (type == "registry") output["push"] = "true";
  if (type == "image" || type == "registry" || (type == "docker" && dest.empty())) type = "moby";
  const bool is_image = type == "moby" || type == "docker" || type == "oci";
  if (is_image && !tags.empty()) output["name"] = tags;
  if (is_image) output.insert(annotations.begin(), annotations.end());
  // Destinations are indexed by exporter, so every exporter gets one, even if it stays empty.
  OutputDestination& destination = build.resources.outputs.emplace_back();
  // With tar=false, the builder writes the image's blobs to `dest` through the session's content store.
  const bool is_layout =
      is_image && type != "moby" && output.contains("tar") && parse_bool(output["tar"]) == false;
  if (is_layout) {
    if (dest.empty() || dest == "-")
      return fail(Code::kInvalid, "dest is required for " + type + " exporter");
    build.resources.content_stores["export"] = dest;
  } else if (type != "moby") {
    TRYV(validate_destination(type, dest));
    (type == "local" ? destination.dir : destination.file) = dest.empty() ? "-" : dest;
  }
  buildkit::Typed& exporter = *build.solve_request.add_exporters();
  exporter.set_type(type);
  for (const auto& [name, value] : output) (*exporter.mutable_attributes())[name] = value;
  return {};
}

// Offers a local cache directory to the builder. For an import, the builder also needs the digest of the
// tagged manifest.
static Result<> add_local_cache(Attributes& attributes, bool is_import, BuildRequest& build) {
  const std::string field = is_import ? "src" : "dest", dir = attributes[field];
  const std::string tag = attributes["tag"].empty() ? "latest" : attributes["tag"];
  if (dir.empty())
    return fail(Code::kInvalid,
                std::string("local cache ") + (is_import ? "importer" : "exporter") + " requires " + field);
  build.resources.content_stores["local:" + dir] = dir;
  attributes.erase("tag");
  if (!is_import) {
    // The builder writes only the blobs. The client tags the manifest in index.json after the build.
    build.cache_tags[dir] = tag;
    return {};
  }
  if (!attributes["digest"].empty()) return {};
  TRY(attributes["digest"], ContentStore(dir).resolve_tag(tag));
  return {};
}

// Returns true for the cache types gha and s3, which the daemon's builder does not support, and prints a
// warning. Without a GitHub Actions token, a gha cache could not work anyway and is skipped silently.
static bool is_skipped_cache(const std::string& type, const Attributes& attributes) {
  if (type != "gha" && type != "s3") return false;
  if (type == "s3" || attributes.contains("token") || !client::get_env("ACTIONS_RUNTIME_TOKEN").empty())
    print_error("WARN: skipping the build cache of type " + type +
                ", which is not supported; use inline, registry or local");
  return true;
}

// Adds the caches of --cache-from and --cache-to to the request.
static Result<> add_caches(const Args& args, BuildRequest& build) {
  JsonArray imports;
  for (const bool is_import : {true, false}) {
    const std::string flag = is_import ? "cache-from" : "cache-to";
    for (const auto& text : args.get_list(flag)) {
      // A value without attributes is an image reference.
      Attributes attributes{{"type", "registry"}, {"ref", text}};
      if (text.contains('=')) {
        TRY(attributes, parse_attributes(text));
      }
      const std::string type = extract_attribute(attributes, "type");
      if (is_skipped_cache(type, attributes)) continue;
      if (type == "local") {
        const auto added = add_local_cache(attributes, is_import, build);
        // The first build has no cache yet.
        if (!added && is_import && added.error().code == Code::kNotFound) {
          print_error("WARN: " + added.error().message);
          continue;
        }
        TRYV(added);
      }
      buildkit::Typed& cache = *(is_import ? build.solve_request.mutable_caches()->add_imports()
                                           : build.solve_request.mutable_caches()->add_exports());
      cache.set_type(type);
      JsonObject import_attributes;
      for (const auto& [name, value] : attributes) {
        (*cache.mutable_attributes())[name] = value;
        import_attributes[name] = value;
      }
      if (is_import) imports.push_back(JsonObject{{"Type", type}, {"Attrs", import_attributes}});
    }
  }
  // The imports are repeated as a frontend attribute, in JSON.
  if (!imports.empty()) build.set_attribute("cache-imports", dump(imports));
  return {};
}

Result<> add_outputs(const Args& args, BuildRequest& build) {
  std::vector<Attributes> outputs;
  for (const auto& text : args.get_list("output")) {
    TRY(Attributes output, parse_output(text));
    outputs.push_back(std::move(output));
  }
  // --push applies to the first image output, and adds one if there is none.
  if (args.get_bool("push")) {
    const auto is_image = [](const Attributes& output) { return output.at("type") == "image"; };
    auto image = std::ranges::find_if(outputs, is_image);
    if (image == outputs.end()) image = outputs.insert(image, Attributes{{"type", "image"}});
    (*image)["push"] = "true";
  }
  // The output type "image" stores the result in the daemon. It is the default, and --load adds it.
  if (outputs.empty() || (args.get_bool("load") && args.has("output")))
    outputs.push_back({{"type", "image"}});
  const bool exports_files = std::ranges::any_of(outputs, [](const Attributes& output) {
    return output.at("type") == "local" || output.at("type") == "tar";
  });
  if (args.has("iidfile") && exports_files)
    return fail(Code::kInvalid, "local and tar exporters are incompatible with image ID file");
  if (args.has("annotation") && exports_files)
    return fail(Code::kInvalid,
                "--annotation requires an image output; the local and tar exporters do not create an image");
  const std::string tags = join(args.get_list("tag"), ",");
  TRY(const Attributes annotations, parse_annotations(args));
  for (auto& output : outputs) TRYV(add_output(std::move(output), tags, annotations, build));
  // The request also has older fields for a single exporter, which repeat the first one.
  if (build.solve_request.exporters_size() > 0) {
    build.solve_request.set_first_exporter(build.solve_request.exporters(0).type());
    *build.solve_request.mutable_first_attributes() = build.solve_request.exporters(0).attributes();
  }
  return add_caches(args, build);
}

}  // namespace panal::cli
