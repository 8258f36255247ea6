// The routes below /panal/git. No response has a token, a private key or a variable.
#include "api/access/gate.h"
#include "api/body.h"
#include "api/cluster/common.h"
#include "api/stacks/turn.h"
#include "git/commands.h"
#include "git/report.h"
#include "monitor/problem_monitor.h"

namespace panal {

static Task<Result<>> handle_git_status(ApiDeps& deps, Call& call) {
  if (deps.swarm.is_member()) CO_TRYV(co_await deps.git->catch_up());
  DoctorReport report;
  if (!call.request().flag("quick") && deps.git->objects().contains(GitSettings::kObjectId))
    report = co_await deps.problems->list();
  CO_TRY(GitStatus status, git::read_status(*deps.git, report));
  const access::Rights rights = rights_of(deps, call.user);
  for (GitProjectStatus& project : status.projects)
    if (!rights.owns(project.stack)) project.output.clear();
  if (!rights.sees_all_stacks()) {
    std::erase_if(status.projects,
                  [&rights](const GitProjectStatus& project) { return !rights.sees(project.stack); });
    std::erase_if(status.sources, [&status](const GitSourceStatus& source) {
      return std::ranges::count(status.projects, source.id, &GitProjectStatus::source) == 0;
    });
  }
  co_return co_await call.reply(200, encode_json(status));
}

static Task<Result<>> handle_follow(ApiDeps& deps, Call& call) {
  CO_TRY(GitFollowRequest request, co_await read_body_as<GitFollowRequest>(call));
  CO_TRYV(stacks::check_deployment_timeout(request.options.timeout_seconds));
  CO_TRYV(co_await synced_manager(deps));
  if (const std::string hold = deps.git->describe_hold(); !hold.empty())
    co_return fail(Code::kConflict, "the swarm follows no repository, because " + hold);
  const auto disconnected = call.cancel_on_disconnect();
  CO_TRY(const GitFollowResponse response,
         co_await git::follow(*deps.git, deps.swarm.node_id(), deps.entropy.swarm_id(), std::move(request),
                              *disconnected));
  call.object = response.id;
  co_return co_await call.reply(200, encode_json(response));
}

using GitCommand = Result<> (*)(ObjectEdit&, const GitTargetRequest&);

static Task<Result<>> handle_git_command(GitCommand command, ApiDeps& deps, Call& call) {
  CO_TRY(const GitTargetRequest request, co_await read_body_as<GitTargetRequest>(call));
  call.object = request.target;
  CO_TRYV(co_await deps.git->catch_up());
  co_return co_await deps.git->edit([&](ObjectEdit& objects) { return command(objects, request); });
}

void add_git_routes(Api& api) {
  const auto add_command = [&api](const std::string& action, GitCommand command) {
    api.route("POST", "/panal/git/" + action, Access::kAdmin, std::bind_front(handle_git_command, command));
  };
  api.route("GET", "/panal/git", Access::kRead, handle_git_status);
  api.route("POST", "/panal/git/sources", Access::kAdmin, handle_follow);
  add_command("sync",
              [](ObjectEdit& objects, const GitTargetRequest&) { return git::request_sync(objects); });
  add_command("redeploy", git::request_redeployment);
  add_command("pause", [](ObjectEdit& objects, const GitTargetRequest& request) {
    return git::set_following(objects, request.target, git::Following::kPaused);
  });
  add_command("resume", [](ObjectEdit& objects, const GitTargetRequest& request) {
    return git::set_following(objects, request.target, git::Following::kResumed);
  });
  add_command("remove", [](ObjectEdit& objects, const GitTargetRequest& request) {
    return git::stop_following(objects, request.target);
  });
}

}  // namespace panal
