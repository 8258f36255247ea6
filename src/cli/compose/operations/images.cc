#include "cli/compose/operations/images.h"

#include <signal.h>

#include <algorithm>

#include "cli/compose/operations/containers.h"
#include "cli/compose/operations/delegate.h"
#include "cli/compose/operations/local_files.h"
#include "cli/format/values.h"
#include "cli/image/transfer.h"
#include "client/credentials.h"
#include "client/image_reference.h"
#include "client/images.h"
#include "compose/absent_resource.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"
#include "compose/plan/requests.h"
#include "dockerfile/plan.h"

namespace panal::compose {

namespace {

using BuildArgv = std::vector<std::string>;

constexpr std::string_view kServiceContextPrefix = "service:";  // a context that is another service's image

void add_flag(BuildArgv& argv, const std::string& flag, const std::string& value) {
  argv.insert(argv.end(), {flag, value});
}

// Adds a --secret for each build secret. The Dockerfile knows it by its `target`, or else by its key. Returns
// the variables that pass values to the build. They have generated names, so that an env file cannot change
// the settings of the child process.
std::vector<std::string> add_secrets(BuildArgv& argv, const YamlNode& build, const Project& project) {
  std::vector<std::string> environment;
  for (const YamlNode& reference : field_or_empty(build, "secrets").items) {
    const std::string key = reference.text_of("source");
    const YamlNode* secret = project.section("secrets").find(key);
    if (!secret) continue;
    const std::string id = "id=" + (reference.find("target") ? reference.text_of("target") : key);
    if (secret->find("file")) {
      add_flag(argv, "--secret", id + ",src=" + secret->text_of("file"));
      continue;
    }
    const std::optional<std::string> value = project.environment_value("secrets", key);
    if (!value)
      warn("the build secret " + key + " is empty, because the variable \"" + secret->text_of("environment") +
           "\" is not set");
    const std::string variable = "PANAL_BUILD_SECRET_" + std::to_string(environment.size());
    environment.push_back(variable + "=" + value.value_or(""));
    add_flag(argv, "--secret", id + ",env=" + variable);
  }
  return environment;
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
  add_list("ssh", "--ssh");
  add_list("entitlements", "--allow");
  if (is_enabled(build, "privileged")) add_flag(argv, "--allow", "security.insecure");
  if (is_enabled(build, "no_cache")) argv.emplace_back("--no-cache");
  if (is_enabled(build, "pull")) argv.emplace_back("--pull");
}

// Returns how long a periodic pull policy keeps the service's image. An image with a digest never changes.
std::optional<Duration> pull_period(const YamlNode& service) {
  if (!service.find("image") || service.text_of("image").contains('@')) return std::nullopt;
  const std::string policy = service.text_of("pull_policy");
  if (policy == "daily") return Duration(24h);
  if (policy == "weekly") return Duration(7 * 24h);
  if (!policy.starts_with("every_")) return std::nullopt;
  return parse_duration(policy.substr(6), DurationSyntax::kCompose);
}

// Pulls an image that `service` runs or mounts. An empty `platform` selects the default one.
Result<> pull_image_for(const Context& ctx, const Project& project, const std::string& service,
                        const std::string& image, std::string platform, bool is_quiet) {
  const bool is_reported = !is_quiet || ctx.dry_run || ctx.progress == ProgressMode::kJson;
  if (is_reported) ctx.report("Image", image, "Pulling");
  if (ctx.dry_run) {
    ctx.report("Image", image, "Pulled");
    return {};
  }
  if (platform.empty()) platform = project.variable("DOCKER_DEFAULT_PLATFORM");
  std::map<std::string, std::string> statuses;  // by layer
  const auto report_layer = [&](const std::string& layer, const std::string& status) {
    if (std::exchange(statuses[layer], status) != status) ctx.report_layer(image, layer, status);
  };
  const StatusLineGuard status_line;
  const auto pulled = cli::pull_image(ctx.client, ctx.config, image, platform, /*all_tags=*/false, stderr,
                                      is_quiet || ctx.progress != ProgressMode::kText, report_layer);
  if (!pulled) {
    cli::print_error(pulled.error().message);
    return fail(Code::kNotFound, kAbsentResource,
                "failed to pull image " + image + " of service \"" + service + "\"");
  }
  if (is_reported) ctx.report("Image", image, "Pulled");
  return {};
}

// A build reports only that it has failed. This does not check a name that has a variable.
bool lacks_base_image(const Context& ctx, const YamlNode& build, const std::string& text) {
  const Result<Dockerfile> file = parse_dockerfile(text);
  for (size_t index = 0; file && index < file->stages.size(); ++index) {
    const std::string& base = file->stages[index].base;
    if (base == "scratch" || base.contains('$') || find_base_stage(*file, base, index) ||
        field_or_empty(build, "additional_contexts").find(base))
      continue;
    if (!ctx.client.images().inspect_raw(base) &&
        !ctx.client.images().inspect_in_registry(base, client::auth_header_for_image(ctx.config, base)))
      return true;
  }
  return false;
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

Result<> ImageBuilder::add_platforms(const std::string& service, BuildArgv& argv) const {
  const YamlNode& definition = *project_.find_service(service);
  std::vector<std::string> platforms;
  for (const YamlNode& item : field_or_empty(*definition.find("build"), "platforms").items)
    platforms.push_back(item.text);
  // The loader has applied DOCKER_DEFAULT_PLATFORM.
  const std::string wanted = definition.text_of("platform");
  const bool is_listed = wanted.empty() || platforms.empty() || std::ranges::count(platforms, wanted) > 0;
  // The nodes of a stack choose their own platforms.
  if (!is_listed && project_.dialect == Dialect::kCompose)
    return fail(
        Code::kInvalid,
        "service \"" + service + "\" build configuration does not support platform: " + wanted +
            "\nAdd it to build.platforms, or change the service's platform or DOCKER_DEFAULT_PLATFORM.");
  // Without a platform, the daemon builds for its own.
  if (platforms_ == BuildPlatforms::kLocal && platforms.size() > 1) platforms.clear();
  if (platforms.empty() && !wanted.empty()) platforms.push_back(wanted);
  for (const std::string& platform : platforms) add_flag(argv, "--platform", platform);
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
  TRYV(add_platforms(service, argv));
  add_limits(argv, build);
  std::vector<std::string> environment = add_secrets(argv, build, project_);
  // Docker Compose prints the progress to standard output, unlike `docker build`.
  if (project_.dialect == Dialect::kCompose) environment.emplace_back("PANAL_BUILD_PROGRESS_TO_STDOUT=1");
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
  const bool is_reported =
      ctx_.dry_run || std::ranges::count(flags_, "--quiet") + std::ranges::count(flags_, "--check") == 0;
  if (is_reported) ctx_.report("Image", image, "Building");
  if (ctx_.dry_run) {
    ctx_.report("Image", image, "Built");
    return {};
  }
  TRY(const int code, spawn_cli(ctx_, argv, text ? &text->text : nullptr, environment));
  if (code == 128 + SIGINT || code == 128 + SIGTERM)
    return fail(Code::kCancelled, kBuildInterrupted,
                "the build of service \"" + service + "\" was interrupted");
  if (code) {
    const std::string message = "failed to build the image of service \"" + service + "\"";
    return lacks_base_image(ctx_, build, text ? text->text : read_project_file(file).value_or(""))
               ? fail(Code::kInternal, kAbsentResource, message)
               : fail(Code::kInternal, message);
  }
  if (is_reported) ctx_.report("Image", image, "Built");
  return {};
}

namespace {

struct LocalImage {
  std::string id;  // empty if the daemon does not have the image
  WallTime created;
  WallTime tagged;
  std::string default_platform;  // empty unless the image is an index
};

// Builds or pulls the images for one call of ensure_images(). The `name` parameters are service names.
class ImageProvider {
 public:
  ImageProvider(const Context& ctx, const Project& project, const ImageOptions& options)
      : ctx_(ctx),
        project_(project),
        options_(options),
        builder_(ctx, project, quiet_build_flags(options.quiet_build), BuildPlatforms::kLocal) {}

  bool can_build(const std::string& name) const {
    return options_.allow_build && service(name).find("build");
  }

  // Pulls or builds the service's image as its pull policy requires. A failed pull falls back to a build if
  // the service can be built.
  Result<> ensure(const std::string& name) {
    if (options_.pinned.contains(name)) return {};
    const std::string image = tagged_service_image(project_, name);
    const PullPolicy policy = policy_of(name);
    const bool must_build =
        options_.force_build || options_.always_built.contains(name) || policy == PullPolicy::kBuild;
    if (can_build(name) && must_build) return build(name);
    TRY(const LocalImage local, inspect(service_image(project_, name)));
    const std::string platform = service(name).text_of("platform");
    bool is_present = !local.id.empty();
    if (is_present && !platform.empty()) {
      TRY(is_present, has_service_image(ctx_, project_, name));
    }
    // Another service has the same image, and it has just been built or pulled.
    if (updated_.contains(image) && (is_present || ctx_.dry_run)) return {};
    const std::optional<Duration> period = options_.pull ? std::nullopt : pull_period(service(name));
    const bool is_due = is_present && period && has_elapsed(cli::wall_time_now(), local.tagged, *period);
    if (is_present && policy != PullPolicy::kAlways && !is_due) return {};
    const std::string missing =
        "no such image: " + service_image(project_, name) + (platform.empty() ? "" : " for " + platform);
    if (policy == PullPolicy::kNever && can_build(name)) return build(name);
    if (policy == PullPolicy::kNever)
      return fail(Code::kNotFound,
                  missing + "; the pull policy is \"never\", so pull or load the image first");
    // Without `image`, the name is generated from the project and the service, so there is nothing to pull.
    if (!service(name).find("image")) {
      if (can_build(name)) return build(name);
      if (is_present) return {};
      return fail(Code::kNotFound, missing + "; build it first, or run the command without --no-build");
    }
    // The pull is quiet if a build can replace it.
    const auto pulled = pull_image(ctx_, project_, name, can_build(name) || options_.quiet_pull);
    // An image that the project builds may never have been pushed.
    if (!pulled && is_due && can_build(name)) return {};
    if (!pulled) return can_build(name) ? build(name) : pulled;
    mark_updated(name);
    return {};
  }

  // Pulls the images that the service mounts if they are missing.
  Result<> ensure_mounted(const std::string& name) {
    for (const YamlNode& mount : field_or_empty(service(name), "volumes").items) {
      if (mount.text_of("type") != "image" || policy_of(name) == PullPolicy::kNever) continue;
      TRY(const LocalImage local, inspect(mount.text_of("source")));
      if (!local.id.empty()) continue;
      TRYV(pull_image_for(ctx_, project_, name, mount.text_of("source"), /*platform=*/"",
                          options_.quiet_pull));
      inspected_.clear();
    }
    return {};
  }

  Result<ResolvedImages> resolve(const std::string& name) {
    LocalImage own;
    ResolvedImages out;
    if (options_.pinned.contains(name)) {
      out.id = options_.pinned.at(name);
      own = inspect(out.id).value_or(LocalImage());  // A dry run has no ID for an image that it would build.
    } else {
      TRY(own, inspect(service_image(project_, name)));
      out.id = own.id;
    }
    out.manifest_digest = find_manifest_digest(own, service(name).text_of("platform"));
    for (const YamlNode& mount : field_or_empty(service(name), "volumes").items) {
      if (mount.text_of("type") != "image") continue;
      TRY(const LocalImage local, inspect(mount.text_of("source")));
      if (!local.id.empty()) out.mounted[mount.text_of("target")] = {local.id, local.created};
    }
    return out;
  }

 private:
  const YamlNode& service(const std::string& name) const { return *project_.find_service(name); }

  PullPolicy policy_of(const std::string& name) const {
    const auto declared = parse_pull_policy(service(name).text_of("pull_policy"));
    return options_.pull.value_or(declared.value_or(PullPolicy::kMissing));
  }

  Result<LocalImage> inspect(const std::string& image) {
    if (const auto cached = inspected_.find(image); cached != inspected_.end()) return cached->second;
    const auto found = ctx_.client.images().inspect_raw(image);
    if (!found && found.error().code != Code::kNotFound) return fail(found.error());
    LocalImage& out = inspected_[image];
    if (!found) return out;
    out.id = string_at(*found, {"Id"});
    out.created = parse_rfc3339(string_at(*found, {"Created"})).value_or(WallTime());
    out.tagged = parse_rfc3339(string_at(*found, {"Metadata", "LastTagTime"})).value_or(WallTime());
    if (const std::string variant = string_at(*found, {"Variant"}); find_at(*found, {"Descriptor"}))
      out.default_platform = string_at(*found, {"Os"}) + "/" + string_at(*found, {"Architecture"}) +
                             (variant.empty() ? "" : "/" + variant);
    return out;
  }

  // Returns an empty string if the image is no index, or the daemon cannot select that platform.
  std::string find_manifest_digest(const LocalImage& image, const std::string& platform) const {
    if (image.default_platform.empty()) return {};
    const auto variant =
        ctx_.client.images().inspect_raw(image.id, {platform.empty() ? image.default_platform : platform});
    return variant ? string_at(*variant, {"Descriptor", "digest"}) : "";
  }

  Result<> build(const std::string& name) {
    TRYV(builder_.build(name));
    mark_updated(name);
    return {};
  }

  void mark_updated(const std::string& name) {
    updated_.insert(tagged_service_image(project_, name));
    inspected_.clear();  // A build can move other tags too.
  }

  const Context& ctx_;
  const Project& project_;
  const ImageOptions& options_;
  ImageBuilder builder_;
  std::set<std::string> updated_;                // images that this command has built or pulled
  std::map<std::string, LocalImage> inspected_;  // by image name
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
  const YamlNode& definition = *project.find_service(service);
  const std::string image = service_image(project, service);
  TRYV(pull_image_for(ctx, project, service, image, definition.text_of("platform"), is_quiet));
  if (!pull_period(definition)) return {};
  // The period starts at the image's LastTagTime, which not every daemon sets for a pull. If the request
  // fails, the next command merely pulls again.
  const client::ImageReference reference = client::split_reference(tagged_service_image(project, service));
  (void)ctx.client.images().tag(image, reference.repository, reference.tag);
  return {};
}

Result<bool> has_service_image(const Context& ctx, const Project& project, const std::string& service) {
  // The request needs both an operating system and an architecture.
  const std::string platform = project.find_service(service)->text_of("platform");
  client::PlatformList platforms;
  if (!platform.empty() && platform != "linux")
    platforms.push_back(platform.contains('/') ? platform : "linux/" + platform);
  const auto found = ctx.client.images().inspect_raw(service_image(project, service), platforms);
  if (!found && found.error().code != Code::kNotFound) return fail(found.error());
  return found.has_value();
}

std::string tagged_service_image(const Project& project, const std::string& service) {
  const std::string image = service_image(project, service);
  // A colon before the last slash belongs to a registry's port.
  const bool has_tag = image.find(':', image.rfind('/') + 1) != image.npos;
  return has_tag ? image : image + ":latest";
}

Result<std::map<std::string, ResolvedImages>> ensure_images(const Context& ctx, const Project& project,
                                                            const std::vector<std::string>& services,
                                                            const ImageOptions& options) {
  ImageProvider images(ctx, project, options);
  std::vector<std::string> ordered = services;
  std::ranges::stable_partition(ordered, [&](const std::string& name) { return images.can_build(name); });
  for (const std::string& name : ordered) TRYV(images.ensure(name));
  for (const std::string& name : ordered) TRYV(images.ensure_mounted(name));
  std::map<std::string, ResolvedImages> out;
  for (const std::string& name : services) {
    TRY(out[name], images.resolve(name));
  }
  return out;
}

}  // namespace panal::compose
