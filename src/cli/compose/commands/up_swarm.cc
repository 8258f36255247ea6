// Maps the flags of `up` to a stack deployment. Flags that only apply to local containers are rejected with a
// hint, and a flag that is in neither list is rejected without one.
#include <algorithm>

#include "base/text.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/commands/selection.h"
#include "cli/compose/commands/up_swarm.h"
#include "cli/compose/swarm/deployer.h"

namespace panal::compose {
namespace {

// The flags that --swarm accepts. --renew-anon-volumes has no effect because a task always gets new anonymous
// volumes, and --quiet-pull has none because nodes do not report pull progress.
constexpr std::string_view kSwarmUpFlags[] = {"always-recreate-deps",
                                              "build",
                                              "detach",
                                              "dry-run",
                                              "force-recreate",
                                              "no-build",
                                              "no-deps",
                                              "no-recreate",
                                              "pull",
                                              "quiet-build",
                                              "quiet-pull",
                                              "remove-orphans",
                                              "renew-anon-volumes",
                                              "scale",
                                              "swarm",
                                              "wait",
                                              "wait-timeout"};

struct RejectedFlag {
  std::string_view flag, reason;
};
constexpr std::string_view kLogsHint = "use `panal service logs` to read the output of tasks";
constexpr std::string_view kExitHint =
    "a swarm restarts tasks that exit; use --wait to get the result of the deployment";
constexpr RejectedFlag kRejectedSwarmFlags[] = {
    {"abort-on-container-exit", kExitHint},
    {"abort-on-container-failure", kExitHint},
    {"attach", kLogsHint},
    {"attach-dependencies", kLogsHint},
    {"exit-code-from", kExitHint},
    {"menu", kLogsHint},
    {"no-attach", kLogsHint},
    {"no-color", kLogsHint},
    {"no-log-prefix", kLogsHint},
    {"no-start", "use --scale SERVICE=0 to create a service without tasks"},
    {"timeout", "set stop_grace_period in the Compose file instead"},
    {"timestamps", kLogsHint},
    {"watch", "files can be synchronized only to containers on this machine"},
    {"yes", "volumes on swarm nodes are never recreated; run `panal volume rm` on each node instead"},
};

// Fails for the first flag of `up` that a stack deployment cannot honor.
Result<> check_swarm_flags(const Args& args) {
  const auto subcommand = std::ranges::find(subcommands(), "up", &Subcommand::name);
  for (const cli::Flags& table : flags_of(*subcommand)) {
    for (const cli::Flag& flag : table) {
      // A flag that is turned off, such as --menu=false, requests nothing that a swarm would have to support.
      if (!args.has(flag.name) || args.get(flag.name) == "false") continue;
      if (std::ranges::find(kSwarmUpFlags, flag.name) != std::end(kSwarmUpFlags)) continue;
      const auto* rejected = std::ranges::find(kRejectedSwarmFlags, flag.name, &RejectedFlag::flag);
      return fail(
          Code::kUnsupported,
          "--" + std::string(flag.name) + " is not supported with --swarm" +
              (rejected == std::end(kRejectedSwarmFlags) ? "" : ": " + std::string(rejected->reason)));
    }
  }
  if (args.get("pull") == "never")
    return fail(
        Code::kUnsupported,
        "--pull never is not supported with --swarm: nodes always pull missing images; use --pull missing");
  return {};
}

Result<> set_replicas(Project& project, const std::map<std::string, int>& counts) {
  for (const auto& [name, count] : counts) {
    YamlNode* service = project.model.at("services").find(name);
    if (!service) return fail(Code::kNotFound, "no such service: " + name);
    if (!service->find("deploy")) service->at("deploy") = YamlNode::map();
    service->at("deploy").at("replicas") = YamlNode::number(std::to_string(count));
  }
  return {};
}

}  // namespace

Result<int> deploy_to_swarm(const CommandContext& ctx, Project project, const UpOptions& up_options) {
  TRYV(check_swarm_flags(ctx.args));
  TRYV(set_replicas(project, up_options.scale));
  // Compose pulls with the user's credentials, so the nodes get them too.
  DeployOptions options{.prune = up_options.remove_orphans,
                        .prune_disabled = false,
                        .wait = !ctx.args.get_bool("detach") || ctx.args.get_bool("wait"),
                        .wait_for_dependencies = up_options.include_dependencies,
                        .wait_timeout_seconds = up_options.wait_timeout_seconds,
                        .images = up_options.images,
                        .send_credentials = true};
  if (ctx.progress == ProgressMode::kQuiet) options.report = [](const std::string&) {};
  if (ctx.progress == ProgressMode::kJson)
    options.report = [](const std::string& text) {
      std::fprintf(stderr, "%s\n", dump(JsonObject{{"text", text}}).c_str());
    };
  TRY(options.services,
      select_services(project, up_options.services,
                      up_options.include_dependencies ? Dependencies::kIncluded : Dependencies::kExcluded));
  for (const std::string& name : options.services) {
    // A service that is selected only as a dependency has its own recreate policy (--always-recreate-deps).
    const bool is_named = up_options.services.empty() ||
                          std::ranges::find(up_options.services, name) != up_options.services.end();
    options.recreate[name] = is_named ? up_options.recreate : up_options.recreate_dependencies;
  }
  return deploy_stack(ctx, project, options);
}

}  // namespace panal::compose
