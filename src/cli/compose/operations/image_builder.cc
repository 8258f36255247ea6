#include "cli/compose/operations/image_builder.h"

#include <algorithm>

#include "cli/compose/operations/containers.h"
#include "cli/compose/operations/delegate.h"
#include "client/images.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/requests.h"

namespace panal::compose {
namespace {

using BuildArgv = std::vector<std::string>;

constexpr std::string_view kServiceContextPrefix = "service:";  // a context that is another service's image

void add_flag(BuildArgv& argv, const std::string& flag, const std::string& value) {
  argv.insert(argv.end(), {flag, value});
}

// Adds a --secret for each build secret. The Dockerfile knows it by its `target`, or else by its key.
void add_secrets(BuildArgv& argv, const YamlNode& build, const Project& project) {
  const YamlNode* secrets = build.find("secrets");
  if (!secrets) return;
  for (const YamlNode& reference : secrets->items) {
    const YamlNode* secret = project.section("secrets").find(reference.text_of("source"));
    if (!secret) continue;
    const std::string target =
        reference.find("target") ? reference.text_of("target") : reference.text_of("source");
    const std::string origin =
        secret->find("file") ? ",src=" + secret->text_of("file") : ",env=" + secret->text_of("environment");
    add_flag(argv, "--secret", "id=" + target + origin);
  }
}

// Adds a --ulimit NAME=SOFT:HARD for each entry of `ulimits`.
void add_limits(BuildArgv& argv, const YamlNode& build) {
  const YamlNode* limits = build.find("ulimits");
  if (!limits) return;
  for (const Json& limit : to_ulimits(*limits)) {
    const std::string soft = std::to_string(limit.at("Soft").to_number<int64_t>());
    add_flag(
        argv, "--ulimit",
        str(limit.at("Name")) + "=" + soft + ":" + std::to_string(limit.at("Hard").to_number<int64_t>()));
  }
}

// Converts the fields of the `build` section that map directly to flags of `panal build`.
void add_flags(BuildArgv& argv, const YamlNode& build) {
  const auto add_scalar = [&](std::string_view field, const std::string& flag) {
    if (const std::string text = build.text_of(field); !text.empty()) add_flag(argv, flag, text);
  };
  const auto add_list = [&](std::string_view field, const std::string& flag) {
    const YamlNode* values = build.find(field);
    if (!values) return;
    for (const YamlNode& item : values->items) add_flag(argv, flag, item.text);
    for (const YamlEntry& entry : values->entries) add_flag(argv, flag, entry.key + "=" + entry.value.text);
  };
  add_scalar("target", "--target");
  add_scalar("network", "--network");
  add_scalar("shm_size", "--shm-size");
  add_scalar("provenance", "--provenance");
  add_scalar("sbom", "--sbom");
  add_list("args", "--build-arg");
  add_list("labels", "--label");
  add_list("cache_from", "--cache-from");
  add_list("cache_to", "--cache-to");
  add_list("extra_hosts", "--add-host");
  add_list("tags", "--tag");
  add_list("platforms", "--platform");
  add_list("ssh", "--ssh");
  add_list("entitlements", "--allow");
  if (is_enabled(build, "privileged")) add_flag(argv, "--allow", "security.insecure");
  if (is_enabled(build, "no_cache")) argv.emplace_back("--no-cache");
  if (is_enabled(build, "pull")) argv.emplace_back("--pull");
}

}  // namespace

// Adds a --build-context for each entry of `additional_contexts`. "service:NAME" stands for that service's
// image, which is built first if the service has a `build` section.
Result<> ImageBuilder::add_contexts(const std::string& service, const YamlNode& build, BuildArgv& argv) {
  const YamlNode* values = build.find("additional_contexts");
  if (!values) return {};
  const bool pulls = is_enabled(build, "pull") || std::ranges::find(flags_, "--pull") != flags_.end();
  for (const YamlEntry& entry : values->entries) {
    std::string location = entry.value.text;
    if (location.starts_with(kServiceContextPrefix)) {
      const std::string other = location.substr(kServiceContextPrefix.size());
      const YamlNode* dependency = project_.find_service(other);
      if (!dependency)
        return fail(Code::kNotFound,
                    "services." + service + ".build.additional_contexts: no such service: " + other);
      std::string image = service_image(project_, other);
      if (dependency->find("build")) TRYV(this->build(other));
      // With --pull, the builder would look for the name in a registry instead of using the new image.
      if (dependency->find("build") && pulls && !ctx_.dry_run) {
        TRY(const Json built, ctx_.client.images().inspect_raw(image));
        image = string_at(built, {"Id"});
      }
      location = "docker-image://" + image;
    }
    add_flag(argv, "--build-context", entry.key + "=" + location);
  }
  return {};
}

Result<> ImageBuilder::build(const std::string& service) {
  // The service is marked before its build, which also ends a cycle of additional contexts.
  if (!started_.insert(service).second) return {};
  const YamlNode& build = *project_.find_service(service)->find("build");
  const std::string image = service_image(project_, service);
  if (const std::string isolation = build.text_of("isolation"); !isolation.empty() && isolation != "default")
    return fail(Code::kUnsupported,
                "services." + service + ".build.isolation: only \"default\" is supported on Linux");
  BuildArgv argv = {"build", "--tag", image};
  add_flag(argv, "--label", label::kProject + "=" + project_.name);
  add_flag(argv, "--label", label::kService + "=" + service);
  add_flag(argv, "--label", label::kVersion + "=" + label::kComposeVersion);
  add_flags(argv, build);
  const std::string platform = project_.find_service(service)->text_of("platform");
  if (!platform.empty() && !build.find("platforms")) add_flag(argv, "--platform", platform);
  add_limits(argv, build);
  add_secrets(argv, build, project_);
  TRYV(add_contexts(service, build, argv));
  argv.insert(argv.end(), flags_.begin(), flags_.end());

  const std::string context = build.text_of("context");
  const YamlNode* text = build.find("dockerfile_inline");
  // An inline Dockerfile goes to stdin. A relative path refers to the build context, whereas --file would
  // resolve it against the working directory. A remote context does not start with a slash.
  std::string file = text ? "-" : build.text_of("dockerfile");
  if (!text && context.starts_with('/') && !file.starts_with('/')) file = context + "/" + file;
  add_flag(argv, "--file", file);
  argv.push_back(context);
  if (ctx_.dry_run) {
    ctx_.report("Image", image, "Built");
    return {};
  }
  TRY(const int code, spawn_cli(ctx_, argv, text ? &text->text : nullptr));
  if (code) return fail(Code::kInternal, "failed to build the image of service \"" + service + "\"");
  return {};
}

}  // namespace panal::compose
