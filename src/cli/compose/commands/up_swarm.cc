// `panal compose up --swarm`: what the flags of `up` mean for a stack. Those that are about containers of one
// machine are refused by name, and so is every flag that stands in neither of the two lists.
#include <algorithm>

#include "base/text.h"
#include "cli/compose/commands/up_swarm.h"
#include "cli/compose/selection.h"

namespace panal::compose {
namespace {

// A task always has volumes without a name of its own, and nodes do not show how far a pull is.
constexpr std::string_view kTaken[] = {"always-recreate-deps",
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

struct Limit {
  std::string_view flag, why;
};
constexpr std::string_view kLogs = "use `panal service logs` to read the output of tasks";
constexpr std::string_view kEnds =
    "a swarm restarts tasks that exit; use --wait to get the result of the deployment";
constexpr Limit kRefused[] = {
    {"abort-on-container-exit", kEnds},
    {"abort-on-container-failure", kEnds},
    {"attach", kLogs},
    {"attach-dependencies", kLogs},
    {"exit-code-from", kEnds},
    {"menu", kLogs},
    {"no-attach", kLogs},
    {"no-color", kLogs},
    {"no-log-prefix", kLogs},
    {"no-start", "use --scale SERVICE=0 to create a service without tasks"},
    {"timeout", "set stop_grace_period in the Compose file instead"},
    {"timestamps", kLogs},
    {"watch", "files can be synchronized only to containers on this machine"},
    {"yes", "volumes on swarm nodes are never recreated; run `panal volume rm` on each node instead"},
};

Result<> check_flags(const Args& args) {
  const auto verb = std::ranges::find(verbs(), "up", &Verb::name);
  for (const cli::Flags& table : flags_of(*verb)) {
    for (const cli::Flag& flag : table) {
      if (!args.has(flag.name) || args.get(flag.name) == "false") continue;
      if (std::ranges::find(kTaken, flag.name) != std::end(kTaken)) continue;
      const auto* limit = std::ranges::find(kRefused, flag.name, &Limit::flag);
      return fail(Code::kUnsupported,
                  "--" + std::string(flag.name) + " is not supported with --swarm" +
                      (limit == std::end(kRefused) ? "" : ": " + std::string(limit->why)));
    }
  }
  if (args.get("pull") == "never")
    return fail(
        Code::kUnsupported,
        "--pull never is not supported with --swarm: nodes always pull missing images; use --pull missing");
  return {};
}

Result<> set_counts(Project& project, const std::map<std::string, int>& counts) {
  for (const auto& [name, count] : counts) {
    YamlNode* service = project.model.at("services").find(name);
    if (!service) return fail(Code::kNotFound, "no such service: " + name);
    if (!service->find("deploy")) service->at("deploy") = YamlNode::map();
    service->at("deploy").at("replicas") = YamlNode::number(std::to_string(count));
  }
  return {};
}

}  // namespace

Result<int> up_on_swarm(Call& call, Project project, const UpWish& up) {
  TRYV(check_flags(call.args));
  TRYV(set_counts(project, up.scale));
  StackWish wish{.prunes = up.removes_orphans,
                 .waits = !manners().rehearses && (!call.args.on("detach") || call.args.on("wait")),
                 .seconds = static_cast<int>(call.args.number("wait-timeout")),
                 .builds = up.builds || up.pull == "build",
                 .rehearses = manners().rehearses,
                 .may_build = up.may_build,
                 .builds_quietly = up.builds_quietly,
                 .pull = up.pull,
                 .takes_dependencies = up.takes_dependencies};
  if (manners().is_quiet) wish.tell = [](const std::string&) {};
  if (manners().tells_json)
    wish.tell = [](const std::string& text) {
      std::fprintf(stderr, "%s\n", dump(JsonObject{{"text", text}}).c_str());
    };
  TRY(wish.services,
      named_services(project, up.services,
                     up.takes_dependencies ? Dependencies::kIncluded : Dependencies::kLeftOut));
  for (const std::string& name : wish.services) {
    const bool is_named = up.services.empty() || std::ranges::find(up.services, name) != up.services.end();
    wish.recreate[name] = is_named ? up.recreate : up.recreate_dependencies;
  }
  return deploy_stack(call, project, project.name, wish);
}

}  // namespace panal::compose
