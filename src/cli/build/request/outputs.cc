#include <unistd.h>

#include <algorithm>

#include "base/text.h"
#include "cli/build/request/build_request.h"
#include "cli/build/session/content_store.h"
#include "cli/options/mount.h"

namespace panal::cli {

using Settings = std::map<std::string, std::string>;

Result<Settings> settings_of(const std::string& text) {
  TRY(const auto fields, comma_fields(text));
  Settings out;
  for (const auto& field : fields) {
    const size_t equals = field.find('=');
    if (equals == field.npos) return fail(Code::kInvalid, "invalid value " + field + ": expected KEY=VALUE");
    out[lower(trim(field.substr(0, equals)))] = field.substr(equals + 1);
  }
  return out;
}

static std::string taken(Settings& settings, const std::string& name) {
  const auto node = settings.extract(name);
  return node ? node.mapped() : "";
}

/// "DEST" alone is a folder, "-" an archive on stdout.
static Result<Settings> output_of(const std::string& text) {
  if (text == "-") return Settings{{"type", "tar"}, {"dest", "-"}};
  if (!text.contains('=') && !text.contains(',')) return Settings{{"type", "local"}, {"dest", text}};
  TRY(Settings out, settings_of(text));
  if (out["type"].empty()) return fail(Code::kInvalid, "type is required for output");
  return out;
}

/// "KEY=VALUE", "manifest:KEY=VALUE", "manifest[linux/arm64]:KEY=VALUE", as the builder has them.
static Result<Settings> annotations_of(const Args& args) {
  Settings out;
  for (const auto& text : args.all("annotation")) {
    const size_t equals = text.find('=');
    if (equals == text.npos || equals == 0)
      return fail(Code::kInvalid, "invalid annotation " + text + ": expected KEY=VALUE");
    std::string key = text.substr(0, equals), kinds;
    const size_t colon = key.find(':');
    const std::string begin = key.substr(0, std::min(key.find('['), colon));
    if (colon != key.npos && (begin.starts_with("manifest") || begin.starts_with("index"))) {
      kinds = key.substr(0, colon);
      key.erase(0, colon + 1);
    }
    for (const auto& kind : split(kinds, ','))
      out["annotation" + (kind.empty() ? "" : "-" + kind) + "." + key] = text.substr(equals + 1);
  }
  return out;
}

static Result<> check_place(const std::string& type, const std::string& place) {
  if (type == "local" && place.empty()) return fail(Code::kInvalid, "dest is required for local exporter");
  if (type == "local" && place == "-")
    return fail(Code::kInvalid, "dest cannot be stdout for local exporter");
  if (type != "local" && (place.empty() || place == "-") && ::isatty(1))
    return fail(Code::kInvalid,
                "dest file is required for " + type + " exporter. refusing to write to console");
  return {};
}

// Images stay at the engine, which is what "docker" without a place means, too.
static Result<> add_output(Settings output, const std::string& tags, const Settings& annotations,
                           BuildWish& wish) {
  std::string type = taken(output, "type");
  const std::string place = taken(output, "dest");
  if (type == "cacheonly") return {};
  if (type == "registry") output["push"] = "true";
  if (type == "image" || type == "registry" || (type == "docker" && place.empty())) type = "moby";
  const bool is_image = type == "moby" || type == "docker" || type == "oci";
  if (is_image && !tags.empty()) output["name"] = tags;
  if (is_image) output.insert(annotations.begin(), annotations.end());
  ResultPlace& result = wish.offer.results.emplace_back();
  const bool is_layout =
      is_image && type != "moby" && output.contains("tar") && parse_bool(output["tar"]) == false;
  if (is_layout) {
    if (place.empty() || place == "-")
      return fail(Code::kInvalid, "dest is required for " + type + " exporter");
    wish.offer.blobs["export"] = place;
  } else if (type != "moby") {
    TRYV(check_place(type, place));
    (type == "local" ? result.folder : result.file) = place.empty() ? "-" : place;
  }
  kit::Typed& exporter = *wish.request.add_exporters();
  exporter.set_type(type);
  for (const auto& [name, value] : output) (*exporter.mutable_attributes())[name] = value;
  return {};
}

/// A cache in a folder here: the builder gets its name and, to read it, the digest.
static Result<> add_cache_folder(Settings& settings, bool is_import, BuildWish& wish) {
  const std::string field = is_import ? "src" : "dest", folder = settings[field];
  const std::string tag = settings["tag"].empty() ? "latest" : settings["tag"];
  if (folder.empty())
    return fail(Code::kInvalid,
                std::string("local cache ") + (is_import ? "importer" : "exporter") + " requires " + field);
  wish.offer.blobs["local:" + folder] = folder;
  settings.erase("tag");
  if (!is_import) {
    wish.cache_tags[folder] = tag;
    return {};
  }
  if (!settings["digest"].empty()) return {};
  TRY(settings["digest"], BlobFolder(folder).tagged(tag));
  return {};
}

// Like buildx, the client builds without a cache service that the engine's builder cannot use. Outside GitHub
// Actions a cache of type gha is not expected to work, so it needs no warning there.
static bool is_skipped_cache(const std::string& type, const Settings& settings) {
  if (type != "gha" && type != "s3") return false;
  if (type == "s3" || settings.contains("token") || !environment("ACTIONS_RUNTIME_TOKEN").empty())
    complain("WARN: skipping the build cache of type " + type +
             ", which is not supported; use inline, registry or local");
  return true;
}

static Result<> add_caches(const Args& args, BuildWish& wish) {
  JsonArray imports;
  for (const bool is_import : {true, false}) {
    const std::string flag = is_import ? "cache-from" : "cache-to";
    for (const auto& text : args.all(flag)) {
      Settings settings{{"type", "registry"}, {"ref", text}};
      if (text.contains('=')) {
        TRY(settings, settings_of(text));
      }
      const std::string type = taken(settings, "type");
      if (is_skipped_cache(type, settings)) continue;
      if (type == "local") {
        const auto added = add_cache_folder(settings, is_import, wish);
        if (!added && is_import && added.error().code == Code::kNotFound) {  // the first build of all
          complain("WARN: " + added.error().message);
          continue;
        }
        TRYV(added);
      }
      kit::Typed& cache = *(is_import ? wish.request.mutable_caches()->add_imports()
                                      : wish.request.mutable_caches()->add_exports());
      cache.set_type(type);
      JsonObject told;
      for (const auto& [name, value] : settings) {
        (*cache.mutable_attributes())[name] = value;
        told[name] = value;
      }
      if (is_import) imports.push_back(JsonObject{{"Type", type}, {"Attrs", told}});
    }
  }
  if (!imports.empty()) wish.set("cache-imports", dump(imports));
  return {};
}

Result<> add_results(const Args& args, BuildWish& wish) {
  std::vector<Settings> outputs;
  for (const auto& text : args.all("output")) {
    TRY(Settings output, output_of(text));
    outputs.push_back(std::move(output));
  }
  if (args.on("push")) {
    const auto is_image = [](const Settings& output) { return output.at("type") == "image"; };
    auto image = std::ranges::find_if(outputs, is_image);
    if (image == outputs.end()) image = outputs.insert(image, Settings{{"type", "image"}});
    (*image)["push"] = "true";
  }
  if (outputs.empty() || (args.on("load") && args.has("output"))) outputs.push_back({{"type", "image"}});
  const bool has_image = std::ranges::all_of(outputs, [](const Settings& output) {
    return output.at("type") != "local" && output.at("type") != "tar";
  });
  if (args.has("iidfile") && !has_image)
    return fail(Code::kInvalid, "local and tar exporters are incompatible with image ID file");
  if (args.has("annotation") && !has_image)
    return fail(Code::kInvalid,
                "--annotation requires an image output; the local and tar exporters do not create an image");
  const std::string tags = join(args.all("tag"), ",");
  TRY(const Settings annotations, annotations_of(args));
  for (auto& output : outputs) TRYV(add_output(std::move(output), tags, annotations, wish));
  if (wish.request.exporters_size() > 0) {
    wish.request.set_first_exporter(wish.request.exporters(0).type());
    *wish.request.mutable_first_attributes() = wish.request.exporters(0).attributes();
  }
  return add_caches(args, wish);
}

}  // namespace panal::cli
