#include "daemon/checkpoint_routes.h"

#include "api/body.h"
#include "recovery/backups.h"
#include "recovery/node/checkpoint_pause.h"

namespace panal {

namespace {

constexpr Duration kMaxCheckpointPause = 24h;

struct PauseRequest {
  std::vector<std::string> ids;
  int64_t timeout = 0;  // in nanoseconds
};
template <class A>
void fields(A& a, PauseRequest& request) {
  a("IDs", request.ids);
  a("Timeout", request.timeout);
}

// Returns null if the connection has not lasted.
Task<Stream*> wait_for_client(Loop& loop, Call& call, Duration timeout) {
  const Result<Stream*> stream = co_await call.http.hijack("application/json");
  if (!stream) co_return nullptr;
  bool is_overdue = false;
  const TimerId timer = loop.call_after(timeout, [&] {
    is_overdue = true;
    (*stream)->close();
  });
  std::array<char, 1> input{};
  const Result<size_t> size = co_await (*stream)->read(input);
  if (!is_overdue) loop.cancel(timer);
  co_return size && !is_overdue ? *stream : nullptr;
}

Task<Result<>> handle_checkpoint_pause(std::set<std::string> projects, ApiDeps& deps, Call& call) {
  CO_TRY(const auto request, co_await read_body_as<PauseRequest>(call));
  const Duration timeout(request.timeout);
  if (timeout <= 0s || timeout > kMaxCheckpointPause)
    co_return fail(Code::kInvalid, "the timeout of a pause must be positive, and at most 24 hours");
  std::set<std::string> ids;
  for (const std::string& reference : request.ids) {
    const Result<LivePtr> live = deps.containers.find(reference);
    if (live) ids.insert((*live)->record.id);
    // A container that has been removed cannot run.
    if (!live && live.error().code != Code::kNotFound) co_return fail(live.error());
  }

  CheckpointPause pause(deps.backups->context().engine);
  const Result<> begun = co_await pause.begin(std::move(ids), std::move(projects));
  Stream* stream = nullptr;
  if (begun) stream = co_await wait_for_client(deps.loop, call, timeout);
  const Result<> ended = co_await pause.end();
  // A client without this line assumes that the pause has ended too early.
  if (stream)
    (void)co_await stream->write(dump(JsonObject{{"Error", ended ? "" : ended.error().message}}) + "\n");
  co_return begun;
}

Task<Result<>> handle_conduct(ProjectWatch& watch, ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const ProjectWatch::Conduct conduct = co_await watch.observe(live);
  co_return co_await call.reply_json(200,
                                     JsonObject{{"MayHaveServed", conduct.record.may_have_served()},
                                                {"LongestService", conduct.record.longest_service().count()},
                                                {"HasConnections", conduct.has_connections}});
}

}  // namespace

void add_checkpoint_routes(Api& api, ProjectWatch& watch,
                           std::function<std::set<std::string>()> list_projects) {
  api.route("POST", "/panal/containers/pause", Access::kAdmin,
            [list_projects = std::move(list_projects)](ApiDeps& deps, Call& call) {
              return handle_checkpoint_pause(list_projects(), deps, call);
            });
  api.route("GET", "/panal/containers/{}/conduct", Access::kAdmin,
            [&watch](ApiDeps& deps, Call& call) { return handle_conduct(watch, deps, call); });
}

}  // namespace panal
