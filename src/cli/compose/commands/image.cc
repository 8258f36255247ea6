// Implements pull, push and build.
#include <set>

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

Result<int> pull_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  const std::string policy = args.get("policy");
  if (policy != "always" && policy != "missing")
    return fail(Code::kInvalid, "invalid value for --policy: \"" + policy + "\": must be always or missing");
  TRY(const Project project, load_command_project(ctx, args.positional));
  TRY(const std::vector<std::string> names,
      select_services(project, args.positional, dependency_mode(args, "include-deps")));
  std::set<std::string> pulled_images;
  // This set is keyed by image, because a service may run an image that another service builds.
  std::set<std::string> buildable;
  for (const YamlEntry& service : project.section("services").entries)
    if (service.value.find("build")) buildable.insert(tagged_service_image(project, service.key));
  for (const std::string& name : names) {
    const YamlNode& service = *project.find_service(name);
    const std::string image = service.text_of("image");
    const bool can_build = buildable.contains(tagged_service_image(project, name));
    // A service without `image` has nothing to pull, and an image that services share is pulled once.
    if (image.empty() || (can_build && args.get_bool("ignore-buildable")) ||
        !pulled_images.insert(image).second)
      continue;
    if (policy == "missing" && ctx.client.images().inspect_raw(image)) continue;
    const auto pulled = pull_image(ctx, project, name, args.get_bool("quiet"));
    // A failed pull is not an error if the project can build the image.
    if (pulled || can_build) continue;
    if (!args.get_bool("ignore-pull-failures")) return fail(pulled.error());
    warn(pulled.error().message);
  }
  return 0;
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
