#include "cli/compose/operations/images.h"

#include <algorithm>

#include "cli/compose/operations/containers.h"
#include "cli/compose/operations/delegate.h"
#include "cli/image/transfer.h"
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
  for (const YamlNode& reference : field_or_empty(build, "secrets").items) {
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
  for (const Json& limit : to_ulimits(field_or_empty(build, "ulimits")))
    add_flag(
        argv, "--ulimit",
        string_at(limit, {"Name"}) + "=" + string_at(limit, {"Soft"}) + ":" + string_at(limit, {"Hard"}));
}

// Converts the fields of the `build` section that map directly to flags of `panal build`.
void add_flags(BuildArgv& argv, const YamlNode& build) {
  const auto add_scalar = [&](std::string_view field, const std::string& flag) {
    if (const std::string text = build.text_of(field); !text.empty()) add_flag(argv, flag, text);
  };
  const auto add_list = [&](std::string_view field, const std::string& flag) {
    const YamlNode& values = field_or_empty(build, field);
    for (const YamlNode& item : values.items) add_flag(argv, flag, item.text);
    for (const YamlEntry& entry : values.entries) add_flag(argv, flag, entry.key + "=" + entry.value.text);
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
  const bool pulls = is_enabled(build, "pull") || std::ranges::find(flags_, "--pull") != flags_.end();
  for (const YamlEntry& entry : field_or_empty(build, "additional_contexts").entries) {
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

namespace {

// Builds or pulls the images for one call of ensure_images(). The `name` parameters are service names.
class ImageProvider {
 public:
  ImageProvider(const Context& ctx, const Project& project, const ImageOptions& options)
      : ctx_(ctx),
        project_(project),
        options_(options),
        builder_(ctx, project, quiet_build_flags(options.quiet_build)) {}

  bool can_build(const std::string& name) const {
    return options_.allow_build && service(name).find("build");
  }

  // Pulls or builds the service's image as its pull policy requires. A periodic policy, such as "daily",
  // counts as "missing". A failed pull falls back to a build if the service can be built.
  Result<> ensure(const std::string& name) {
    const std::string image = tagged_service_image(project_, name);
    const auto declared = parse_pull_policy(service(name).text_of("pull_policy"));
    const PullPolicy policy = options_.pull.value_or(declared.value_or(PullPolicy::kMissing));
    if (can_build(name) && (options_.force_build || policy == PullPolicy::kBuild)) return build(name);
    // Another service has the same image, and it has just been built or pulled.
    if (updated_.contains(image)) return {};
    TRY(const std::string id, id_of(name));
    if (!id.empty() && policy != PullPolicy::kAlways) return {};
    if (policy == PullPolicy::kNever && can_build(name)) return build(name);
    if (policy == PullPolicy::kNever)
      return fail(Code::kNotFound, "no such image: " + service_image(project_, name) +
                                       "; the pull policy is \"never\", so pull or load the image first");
    // Without `image`, the name is generated from the project and the service, so there is nothing to pull.
    if (!service(name).find("image")) {
      if (can_build(name)) return build(name);
      if (!id.empty()) return {};
      return fail(Code::kNotFound, "no such image: " + service_image(project_, name) +
                                       "; build it first, or run the command without --no-build");
    }
    // The pull is quiet if a build can replace it.
    const auto pulled = pull_image(ctx_, project_, name, can_build(name) || options_.quiet_pull);
    if (!pulled) return can_build(name) ? build(name) : pulled;
    mark_updated(name);
    return {};
  }

  // Returns the ID of the service's image, or "" if the image does not exist.
  Result<std::string> id_of(const std::string& name) {
    const std::string image = service_image(project_, name);
    if (const auto cached = ids_.find(image); cached != ids_.end()) return cached->second;
    const auto found = ctx_.client.images().inspect_raw(image);
    if (!found && found.error().code != Code::kNotFound) return fail(found.error());
    return ids_[image] = found ? string_at(*found, {"Id"}) : "";
  }

 private:
  const YamlNode& service(const std::string& name) const { return *project_.find_service(name); }

  Result<> build(const std::string& name) {
    TRYV(builder_.build(name));
    mark_updated(name);
    return {};
  }

  void mark_updated(const std::string& name) {
    updated_.insert(tagged_service_image(project_, name));
    ids_.clear();  // A build can move other tags too.
  }

  const Context& ctx_;
  const Project& project_;
  const ImageOptions& options_;
  ImageBuilder builder_;
  std::set<std::string> updated_;           // images that this command has built or pulled
  std::map<std::string, std::string> ids_;  // by image name
};

}  // namespace

std::optional<PullPolicy> parse_pull_policy(std::string_view text) {
  if (text == "missing" || text == "if_not_present") return PullPolicy::kMissing;
  if (text == "always") return PullPolicy::kAlways;
  if (text == "never") return PullPolicy::kNever;
  if (text == "build") return PullPolicy::kBuild;
  return std::nullopt;
}

Result<> pull_image(const Context& ctx, const Project& project, const std::string& service, bool is_quiet) {
  const std::string image = service_image(project, service);
  if (ctx.dry_run) {
    ctx.report("Image", image, "Pulled");
    return {};
  }
  std::string platform = project.find_service(service)->text_of("platform");
  if (platform.empty()) platform = client::get_env("DOCKER_DEFAULT_PLATFORM");
  const StatusLineGuard status_line;
  const auto pulled = cli::pull_image(ctx.client, ctx.config, image, platform, /*all_tags=*/false, stderr,
                                      is_quiet || ctx.progress != ProgressMode::kText);
  if (!pulled) {
    cli::print_error(pulled.error().message);
    return fail(Code::kNotFound, "failed to pull image " + image + " of service \"" + service + "\"");
  }
  if (ctx.progress == ProgressMode::kJson) ctx.report("Image", image, "Pulled");
  return {};
}

std::string tagged_service_image(const Project& project, const std::string& service) {
  const std::string image = service_image(project, service);
  // A colon before the last slash belongs to a registry's port.
  const bool has_tag = image.find(':', image.rfind('/') + 1) != image.npos;
  return has_tag ? image : image + ":latest";
}

Result<std::map<std::string, std::string>> ensure_images(const Context& ctx, const Project& project,
                                                         const std::vector<std::string>& services,
                                                         const ImageOptions& options) {
  ImageProvider images(ctx, project, options);
  std::vector<std::string> ordered = services;
  std::ranges::stable_partition(ordered, [&](const std::string& name) { return images.can_build(name); });
  for (const std::string& name : ordered) TRYV(images.ensure(name));
  std::map<std::string, std::string> out;
  for (const std::string& name : services) {
    TRY(out[name], images.id_of(name));
  }
  return out;
}

}  // namespace panal::compose
