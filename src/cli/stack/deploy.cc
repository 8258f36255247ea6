#include "cli/stack/deploy.h"

#include <algorithm>

#include "base/text.h"
#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/removal.h"
#include "cli/service/progress.h"
#include "client/swarm.h"
#include "compose/print/print.h"
#include "compose/stack/stack_file.h"

namespace panal::cli {

static compose::LoadOptions stack_load_options(const Args& args) {
  compose::LoadOptions options = compose::default_load_options();
  options.files = args.get_list("compose-file");
  options.env_files = args.get_list("env-file");
  options.profiles = args.get_list("profile");
  options.dialect = compose::Dialect::kStack;
  return options;
}

static Result<compose::DeployOptions> stack_deploy_options(const Args& args) {
  compose::DeployOptions options{
      .prune = args.get_bool("prune"),
      .images = {.force_build = args.get_bool("build"), .quiet_build = args.get_bool("quiet")},
      .send_credentials = args.get_bool("with-registry-auth")};
  const std::string policy = args.get("resolve-image");
  if (policy == "always") return options;
  if (policy != "changed" && policy != "never")
    return fail(Code::kInvalid, "Invalid option " + policy + " for flag --resolve-image");
  if (options.images.force_build)
    return fail(
        Code::kInvalid,
        "--build requires --resolve-image always; otherwise, services would keep running the previous image");
  options.resolve_image =
      policy == "never" ? compose::ResolveImage::kNever : compose::ResolveImage::kIfChanged;
  return options;
}

// Shows the progress of each service in turn, and returns the highest exit code.
static Result<int> wait_for_stack(Session& session, const std::string& stack) {
  TRY(const auto services, session.client.services().list(compose::stack_filter(stack)));
  int exit_code = 0;
  for (const client::ServiceInfo& service : services) {
    const auto result =
        wait_for_service(session.client, service.id,
                         {.quiet = session.args.get_bool("quiet"), .strict = session.args.get_bool("wait")});
    if (!result) print_error(service.name + ": " + result.error().message);
    exit_code = std::max(exit_code, result.value_or(1));
  }
  return exit_code;
}

Result<int> deploy_stack(Session& session) {
  const std::string& stack = session.args.positional[0];
  if (trim(stack).empty()) return fail(Code::kInvalid, "invalid stack name: \"" + stack + "\"");
  TRY(const compose::DeployOptions options, stack_deploy_options(session.args));
  compose::LoadOptions load_options = stack_load_options(session.args);
  load_options.name = stack;
  TRY(const compose::Project project, compose::load_local_project(load_options));

  const compose::Context ctx{session.client, session.config, session.bin_dir, session.connection};
  TRY(const int code, compose::deploy_stack(ctx, project, options));
  // --detach is true by default, so either --detach=false or --wait makes the command wait.
  if (code != 0 || (session.args.get_bool("detach") && !session.args.get_bool("wait"))) return code;
  return wait_for_stack(session, stack);
}

Result<int> show_stack_config(Session& session) {
  compose::LoadOptions options = stack_load_options(session.args);
  const bool skip_interpolation = session.args.get_bool("skip-interpolation");
  // The profile "*" enables the services of all profiles.
  if (skip_interpolation) options.profiles = {"*"};
  options.skip_interpolation = skip_interpolation;
  // The names of networks and volumes depend on the name under which the output is deployed.
  options.skip_normalization = true;
  options.keep_unused_resources = true;
  options.skip_consistency_check = skip_interpolation;
  TRY(const compose::Project project, compose::load_local_project(options));
  const auto interpolation =
      skip_interpolation ? compose::Interpolation::kSkipped : compose::Interpolation::kApplied;
  const std::string text = compose::to_yaml(compose::to_stack_file(
      compose::printable_model(project.model, compose::OutputFormat::kYaml, interpolation)));
  std::fwrite(text.data(), 1, text.size(), stdout);
  return 0;
}

}  // namespace panal::cli
