// Implements pull, push and build.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "cli/compose/commands/command_context.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/operations/images.h"
#include "cli/image/transfer.h"
#include "client/images.h"
#include "compose/spec/map_index.h"

namespace panal::compose {

static Dependencies dependency_mode(const Args& args, const char* flag) {
  return args.get_bool(flag) ? Dependencies::kIncluded : Dependencies::kExcluded;
}

// Returns why `pull` leaves the service's image alone, or "" if it pulls the image.
static Result<std::string> reason_to_skip_pull(const CommandContext& ctx, const Project& project,
                                               const std::string& name) {
  const std::string image = tagged_service_image(project, name);
  const bool is_overridden = ctx.args.has("policy");
  const std::string policy_name =
      is_overridden ? ctx.args.get("policy") : project.find_service(name)->text_of("pull_policy");
  const PullPolicy policy = parse_pull_policy(policy_name).value_or(PullPolicy::kAlways);
  if (policy == PullPolicy::kNever || policy == PullPolicy::kBuild)
    return "The pull policy is " + policy_name;
  // A service may run an image that another service builds.
  const auto builds_image = [&](const YamlEntry& service) {
    return service.value.find("build") && tagged_service_image(project, service.key) == image;
  };
  if (ctx.args.get_bool("ignore-buildable") &&
      std::ranges::any_of(project.section("services").entries, builds_image))
    return "Image can be built";
  // By the Compose specification, `pull_policy: missing` does not keep the tag "latest".
  if (policy != PullPolicy::kMissing || (!is_overridden && image.ends_with(":latest"))) return "";
  TRY(const bool is_present, has_service_image(ctx, project, name));
  return is_present ? "Image is already present locally" : "";
}

Result<int> pull_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  const std::string policy = args.get("policy");
  if (args.has("policy") && policy != "always" && policy != "missing")
    return fail(Code::kInvalid, "invalid value for --policy: \"" + policy + "\": must be always or missing");
  TRY(const Project project, load_command_project(ctx, args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, args.positional, dependency_mode(args, "include-deps")));
  std::set<std::pair<std::string, std::string>> requested;  // images and their platforms
  std::vector<std::string> unbuilt;                         // the services with `build` whose pull has failed
  for (const std::string& name : names) {
    const YamlNode& service = *project.find_service(name);
    const std::string image = service.text_of("image");
    if (image.empty()) continue;
    TRY(const std::string reason, reason_to_skip_pull(ctx, project, name));
    if (!reason.empty() && !args.get_bool("quiet")) ctx.report("Image", image, "Skipped - " + reason);
    if (!reason.empty() || !requested.emplace(image, service.text_of("platform")).second) continue;
    const auto pulled = pull_image(ctx, project, name, args.get_bool("quiet"));
    if (pulled) continue;
    if (args.get_bool("ignore-pull-failures"))
      warn(pulled.error().message);
    else if (service.find("build"))
      unbuilt.push_back(name);
    else
      return fail(pulled.error());
  }
  if (unbuilt.empty()) return 0;
  return fail(Code::kNotFound, "failed to pull the images of these services: " + join(unbuilt, ", ") +
                                   "\nBuild them with 'panal compose build " + join(unbuilt, " ") +
                                   "', or skip them with --ignore-buildable.");
}

namespace {

// Pushes the images of the services that have both `build` and `image`.
Result<> push_images(const CommandContext& ctx, const Project& project,
                     const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const YamlNode& service = *project.find_service(name);
    const YamlNode* build = service.find("build");
    if (!build || !service.find("image")) continue;
    std::vector<std::string> images = {service.text_of("image")};
    for (const YamlNode& tag : field_or_empty(*build, "tags").items) images.push_back(tag.text);
    for (const std::string& image : images) {
      if (ctx.dry_run) {
        ctx.report("Image", image, "Pushed");
        continue;
      }
      const bool is_quiet = ctx.args.get_bool("quiet") || ctx.progress != ProgressMode::kText;
      const auto pushed = cli::push_image(ctx.client, ctx.config, image, {}, /*all_tags=*/false, is_quiet);
      if (pushed && ctx.progress == ProgressMode::kJson) ctx.report("Image", image, "Pushed");
      if (pushed) continue;
      cli::print_error(pushed.error().message);
      const std::string message = "failed to push image " + image + " of service \"" + name + "\"";
      if (!ctx.args.get_bool("ignore-push-failures")) return fail(Code::kInternal, message);
      warn(message);
    }
  }
  return {};
}

}  // namespace

Result<int> push_command(CommandContext& ctx) {
  TRY(const Project project, load_command_project(ctx, ctx.args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, ctx.args.positional, dependency_mode(ctx.args, "include-deps")));
  TRYV(push_images(ctx, project, names));
  return 0;
}

Result<int> build_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  TRY(const Project project, load_command_project(ctx, args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, args.positional, dependency_mode(args, "with-dependencies")));
  std::vector<std::string> flags;
  for (const char* flag : {"check", "no-cache", "pull", "quiet"}) {
    if (args.get_bool(flag)) flags.push_back(std::string("--") + flag);
  }
  for (const char* flag : {"builder", "memory", "progress", "provenance", "sbom", "ssh"}) {
    for (const std::string& value : args.get_list(flag))
      flags.insert(flags.end(), {std::string("--") + flag, value});
  }
  for (const std::string& value : args.get_list("build-arg"))
    flags.insert(flags.end(), {std::string("--build-arg"), with_env_file_value(ctx, project, value)});
  ImageBuilder builder(ctx, project, flags);
  bool has_built = false;
  for (const std::string& name : names) {
    if (!project.find_service(name)->find("build")) continue;
    TRYV(builder.build(name));
    has_built = true;
  }
  if (!has_built) warn("No services to build");
  if (args.get_bool("push")) TRYV(push_images(ctx, project, names));
  return 0;
}

}  // namespace panal::compose
