#include "daemon/project_jobs.h"

#include <algorithm>

#include "api/body.h"
#include "api/stacks/turn.h"
#include "base/json_path.h"
#include "daemon/client_job.h"
#include "git/report.h"
#include "io/event.h"

namespace panal {

static constexpr size_t kMaxProjectJobs = 16, kMaxProjectJobsOfUser = 4, kMaxUnsentJobOutputBytes = 256 << 10;
static constexpr Duration kProjectDeployTimeout = 2h, kProjectJobTimeout = 10min, kJobKeepAliveInterval = 20s;

// A caller that reads slowly loses output, and never delays the job.
struct ProjectJobs::Progress {
  std::string output;
  std::optional<Json> result;
  Event changed;
};

ProjectJobs::ProjectJobs(AsioLoop& loop, Api& api, std::string client_path, std::string directory)
    : loop_(loop), api_(api), client_path_(std::move(client_path)), directory_(std::move(directory)) {
  (void)remove_tree(directory_);  // A crash leaves only sockets there.
  for (size_t i = 0; i < kProjectActionNames.size(); ++i) {
    const auto action = static_cast<ProjectAction>(i);
    const std::string path = "/panal/projects/{}/" + std::string(name_of(action));
    const auto handler = [this, action](ApiDeps&, Call& call) { return handle(action, call); };
    if (action == ProjectAction::kData)
      api.route("POST", "/panal/projects/data", Access::kAdmin, handler);
    else if (action == ProjectAction::kRemoveData)
      api.route("POST", path, Access::kAdmin, handler);
    else
      api.route("POST", path,
                {action == ProjectAction::kDiff ? Access::kRead : Access::kDeploy, Subject::kStack}, handler);
  }
}

Result<> ProjectJobs::admit(const ProjectJob& job, const std::string& user) const {
  if (job.action != ProjectAction::kData) TRYV(stacks::check_stack_name(job.project));
  TRYV(check_project_edit(job.request.edit));
  if (job.request.changes_source()) {
    TRY(const GitStatus status, git::read_status(*api_.deps().git));
    if (std::ranges::count(status.projects, job.project, &GitProjectStatus::name) > 0)
      return fail(Code::kConflict, job.project + " follows a Git repository: change it there");
  }
  if (running_.size() >= kMaxProjectJobs || running_.count(user) >= kMaxProjectJobsOfUser)
    return fail(Code::kUnavailable, "too many operations on projects are in progress");
  return {};
}

Task<void> ProjectJobs::run(ProjectJob job, std::string user, Progress& progress, CancelToken& cancel) {
  const auto slot = running_.insert(user);
  job.private_dir = directory_ + "/" + api_.deps().entropy.swarm_id().substr(0, 8);
  const Sink collect = [&](std::string_view data) -> Task<Result<>> {
    if (progress.output.size() < kMaxUnsentJobOutputBytes) progress.output += data;
    progress.changed.notify(loop_);
    co_return Result<>{};
  };
  const auto serve = [&](HttpExchange& http) {
    return user.empty() ? api_.handle(http) : api_.handle_user(http, {user});
  };
  TimedJob timed{{client_path_, "__project"},
                 encode_json(job),
                 job.action == ProjectAction::kDeploy ? kProjectDeployTimeout : kProjectJobTimeout,
                 collect};
  stop_.on_cancel(&progress, [&cancel] { cancel.cancel(); });
  const auto text = co_await run_confined_job(loop_, std::move(timed), job.private_dir, serve, cancel);
  stop_.remove_callback(&progress);
  (void)remove_tree(job.private_dir);  // The next start tries again.
  running_.erase(slot);

  const Result<Json> response = text ? parse_json(*text) : fail(text.error());
  progress.result = response ? *response : JsonObject{{"Error", response.error().message}};
  progress.changed.notify(loop_);
}

Task<Result<>> ProjectJobs::handle(ProjectAction action, Call& call) {
  call.is_audited = changes_project(action);
  ProjectJob job{action, action == ProjectAction::kData ? "" : call.arg()};
  CO_TRY(job.request, co_await read_body_as<ProjectJobRequest>(call));
  CO_TRYV(admit(job, call.user_name()));
  const auto cancel = changes_project(action) ? std::make_shared<CancelToken>() : call.cancel_on_disconnect();
  Progress progress;
  Scope scope;
  scope.spawn(run(std::move(job), call.user_name(), progress, *cancel));

  Result<> sent = co_await call.http.begin_chunked(200, "application/x-ndjson");
  const auto has_news = [&progress] { return !progress.output.empty() || progress.result; };
  while (sent && (!progress.output.empty() || !progress.result)) {
    const bool is_idle = !co_await progress.changed.wait_until(loop_, has_news, kJobKeepAliveInterval);
    if (is_idle)
      sent = co_await call.http.write("{}\n");
    else if (const std::string output = std::exchange(progress.output, {}); !output.empty())
      sent = co_await call.http.write(dump(JsonObject{{"Output", to_utf8(output)}}) + "\n");
  }
  co_await scope.join();
  if (find_at(*progress.result, {"Error"})) call.relayed_status = 400;  // The audit log records a failure.
  CO_TRYV(sent);
  CO_TRYV(co_await call.http.write(dump(JsonObject{{"Result", *progress.result}}) + "\n"));
  co_return co_await call.http.end_chunked();
}

}  // namespace panal
