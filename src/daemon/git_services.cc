#include "daemon/git_services.h"

#include <algorithm>

#include "daemon/client_job.h"
#include "git/report.h"
#include "model/backups_json.h"
#include "monitor/problem_monitor.h"
#include "recovery/project/state.h"
#include "sys/http/server.h"
#include "sys/process/unpack_process.h"

namespace panal {

static constexpr Duration kGitLookupTimeout = 30s, kGitFetchTimeout = 10min, kGitPreparationTimeout = 2h;
static constexpr size_t kKeptGitOutputBytes = 4096, kKeptGitOutputLines = 20;

GitServices::GitServices(AsioLoop& loop, const DaemonOptions& options, Api& api, ObjectStore& objects,
                         const std::string& program_dir)
    : loop_(loop),
      api_(api),
      objects_(objects),
      client_path_(program_dir + "/panal"),
      checkouts_dir_(options.data_root + "/git"),
      private_dir_(options.exec_root + "/git"),
      poller_(loop, *this) {
  api.deps().git = this;
  store_subscription_ = api.deps().swarm.hooks().store_applied.subscribe([this](const Store& store) {
    poller_.on_store_changed(std::ranges::count(store.replaced, Kind::kObject, &Replaced::kind) > 0);
  });
}

void GitServices::start() {
  for (const std::string& directory : {checkouts_dir_, private_dir_})
    for (const std::string& name : list_dir_or_empty(directory))
      scope_.spawn(remove_later(directory + "/" + name));
  api_.deps().problems->more_checks.emplace_back(
      [this](DoctorReport& report) { git::check_sources(*this, loop_.wall_now(), report); });
  scope_.spawn(poller_.run(stop_));
}

Task<void> GitServices::remove_later(std::string path) {
  (void)co_await blocking(
      loop_, [path] { return remove_tree(path); }, Lane::kLong);  // The next start tries again.
}

// ---- The store

// A deployment would start containers whose data has not arrived.
std::string GitServices::describe_hold() const {
  if (objects_.is_rehearsal()) return "this is the rehearsal of a restore";
  const auto restore = objects_.get<RestoreState>();
  const bool is_restoring =
      !restore || !restore->has_ended() || project_restore::find_active(ObjectEdit(objects()));
  return is_restoring ? "a restore has not ended" : "";
}

Task<Result<>> GitServices::catch_up() {
  CO_TRY(const ManagerPtr manager, api_.deps().swarm.require_manager());
  co_return co_await manager->catch_up();
}

const ObjectTable& GitServices::objects() const {
  static const ObjectTable kNone;
  return objects_.store() ? objects_.table() : kNone;
}

const git::Stacks& GitServices::stacks() const {
  static const git::Stacks kNone;
  return objects_.store() ? objects_.store()->stacks : kNone;
}

Task<Result<>> GitServices::edit(Edit change) {
  CO_TRYV(api_.deps().swarm.require_manager());
  ObjectEdit trial(objects());
  CO_TRYV(change(trial));
  if (trial.changes().empty()) co_return Result<>{};
  co_return co_await objects_.edit_all(std::move(change));
}

// ---- Jobs

Task<GitFetchResponse> GitServices::run_fetch(GitFetchRequest request, Duration timeout,
                                              CancelToken& cancel) {
  request.private_dir = private_dir_ + "/" + api_.deps().entropy.swarm_id().substr(0, 8);
  // Only SSH and the lookup of the default branch need files, so most polls write none.
  const std::string& ref = request.repository.ref;
  const bool has_files = request.repository.uses_ssh() || ref.empty() || ref == "HEAD";
  if (const Result<> made = has_files ? make_dirs(request.private_dir) : Result<>{}; !made)
    co_return GitFetchResponse{made.error().message};
  const auto text = co_await run_timed_job(
      loop_, {{client_path_, "__git", "fetch"}, encode_json(request), timeout}, cancel);
  if (has_files) co_await remove_later(request.private_dir);
  Result<GitFetchResponse> response = text ? decode_json<GitFetchResponse>(*text) : fail(text.error());
  co_return response ? std::move(*response) : GitFetchResponse{"git: " + response.error().message};
}

Task<GitFetchResponse> GitServices::look_up(GitFetchRequest request, CancelToken& cancel) {
  return run_fetch(std::move(request), kGitLookupTimeout, cancel);
}

Task<Result<git::CheckoutPtr>> GitServices::fetch(GitFetchRequest request, CancelToken& cancel) {
  CO_TRYV(make_dirs(checkouts_dir_));
  request.directory = checkouts_dir_ + "/" + api_.deps().entropy.swarm_id();
  const std::shared_ptr<git::Checkout> checkout(
      new git::Checkout{request.directory}, [this](git::Checkout* unused) {
        scope_.spawn(remove_later(std::unique_ptr<git::Checkout>(unused)->root));
      });
  GitFetchResponse response = co_await run_fetch(std::move(request), kGitFetchTimeout, cancel);
  if (!response.error.empty()) co_return fail(Code::kInvalid, response.error);
  *checkout = {checkout->root, response.commit, response.time, std::move(response.tree),
               response.login.known_hosts};
  co_return checkout;
}

static Task<void> serve_announcement(HttpExchange& http, const git::Host::Announce& announce) {
  const Result<std::string> body = co_await http.body(kMaxJsonBody);
  const Result<GitAnnouncement> announcement =
      body ? decode_json<GitAnnouncement>(*body) : fail(body.error());
  Result<> recorded;
  if (announcement)
    recorded = co_await announce(*announcement);
  else
    recorded = fail(announcement.error());
  co_await http.reply(recorded ? 200 : http_status(recorded.error().code),
                      recorded ? "{}" : error_json(recorded.error().message));
}

// A build or a pull prints its cause, and its error names only the service.
static void add_printed_cause(const std::string& output, GitDeployResponse& response) {
  std::vector<std::string> lines = split(to_utf8(trim(output)), '\n');
  if (response.error.empty() || lines.empty() || !lower(lines.back()).starts_with("error")) return;
  response.error += ": " + lines.back();
  response.output.assign(lines.end() - static_cast<ptrdiff_t>(std::min(lines.size(), kKeptGitOutputLines)),
                         lines.end() - 1);
}

Task<Result<GitDeployResponse>> GitServices::run_deployment(GitDeployRequest request, Announce announce,
                                                            CancelToken& cancel) {
  const std::string& user = request.options.user;
  const auto serve = [&](HttpExchange& http) {
    if (http.request().path == kGitAnnouncementPath) return serve_announcement(http, announce);
    return user.empty() ? api_.handle(http) : api_.handle_user(http, {user});
  };
  std::string output;
  const Sink keep_end = [&output](std::string_view data) -> Task<Result<>> {
    output.append(data);
    output.erase(0, output.size() - std::min(output.size(), kKeptGitOutputBytes));
    co_return Result<>{};
  };
  TimedJob job{{client_path_, "__git", "deploy"}, encode_json(request), kGitPreparationTimeout, keep_end};
  const auto text = co_await run_confined_job(loop_, std::move(job), request.private_dir, serve, cancel);
  CO_TRYV(text);
  CO_TRY(GitDeployResponse response, decode_json<GitDeployResponse>(*text));
  add_printed_cause(output, response);
  co_return response;
}

Task<GitDeployResponse> GitServices::deploy(GitDeployRequest request, Announce announce,
                                            CancelToken& cancel) {
  request.private_dir = private_dir_ + "/" + api_.deps().entropy.swarm_id().substr(0, 8);
  Result<GitDeployResponse> response = co_await run_deployment(request, std::move(announce), cancel);
  co_await remove_later(request.private_dir);
  co_return response ? std::move(*response) : GitDeployResponse{.error = response.error().message};
}

}  // namespace panal
