#include "daemon/upgrade_routes.h"

#include <algorithm>

#include "api/body.h"
#include "base/json_path.h"
#include "base/log.h"
#include "base/text.h"
#include "base/version.h"
#include "sys/loop/async_fd.h"
#include "sys/process/spawn.h"

namespace panal {

namespace {

constexpr size_t kMaxReleaseBytes = 512 << 20;
constexpr size_t kMaxUpgradeOutputBytes = 16 << 10;
constexpr Duration kUpgradeStepTimeout = 600s;  // from the end of the script's input

struct UpgradeScript {
  AsioLoop& loop;
  std::string path;
};

Result<> check_release_digest(const std::string& sha256) {
  if (sha256.size() == 64 && sha256.find_first_not_of("0123456789abcdef") == sha256.npos) return {};
  return fail(Code::kInvalid, "sha256 must have 64 lowercase hexadecimal digits");
}

Result<> check_settings_permit_upgrade(const ApiDeps& deps) {
  // On such a node, a manager's services are not root, so its archives must not run as root either.
  if (std::ranges::count(deps.system_info.security_options, "name=userns") > 0)
    return fail(Code::kForbidden,
                "it uses userns-remap, so managers may not install programs on it; upgrade it by hand");
  const auto is_running = [](const auto& entry) { return entry.second->record.state.pid > 0; };
  if (!deps.system_info.live_restore && std::ranges::any_of(deps.containers.all(), is_running))
    return fail(Code::kConflict,
                "live-restore is false, so an upgrade would stop its containers; enable that setting, or "
                "drain the node and stop them");
  return {};
}

// Reads all of the body even if the script has exited, because a client reads the response only afterwards.
Task<Result<>> copy_release(AsioLoop& loop, HttpExchange& http, Fd pipe) {
  FdStream script(loop, std::move(pipe));
  for (size_t size = 0;;) {
    CO_TRY(const std::string chunk, co_await http.read_body());
    if (chunk.empty()) co_return Result<>{};
    size += chunk.size();
    if (size > kMaxReleaseBytes) co_return fail(Code::kTooLarge, "the file is larger than 512 MiB");
    (void)co_await script.write(chunk);
  }
}

// Handles PUT /panal/nodes/NODE/release.
Task<Result<>> receive_release(UpgradeScript script, ApiDeps& deps, Call& call) {
  const std::string sha256 = call.request().param("sha256");
  CO_TRYV(check_release_digest(sha256));
  CO_TRYV(check_settings_permit_upgrade(deps));
  CO_TRY(auto input, make_pipe());
  CO_TRY(auto errors, make_pipe());
  const SpawnOptions options{.argv = {script.path, "receive", sha256},
                             .fds = {{input.first.get(), 0}, {errors.second.get(), 2}}};
  CO_TRY(const int pid, spawn(options));
  input.first.reset();
  errors.second.reset();

  std::string message;
  Scope scope;
  scope.spawn(collect_program_output(script.loop, std::move(errors.first), message, kMaxUpgradeOutputBytes));
  const Result<> copied = co_await copy_release(script.loop, call.http, std::move(input.second));
  const Result<int> status = co_await wait_status(script.loop, pid, kUpgradeStepTimeout);
  co_await scope.join();
  CO_TRYV(copied);
  if (!status) co_return fail(status.error());
  if (*status != 0) co_return fail(Code::kConflict, std::string(trim(message)));
  co_return Result<>{};
}

// Returns the script's output.
Task<Result<std::string>> run_upgrade_step(UpgradeScript script, std::vector<std::string> arguments,
                                           std::string input) {
  arguments.insert(arguments.begin(), script.path);
  CO_TRY(const ProgramOutput result,
         co_await run_program(script.loop, std::move(arguments), std::move(input), kUpgradeStepTimeout));
  if (result.status != 0) co_return fail(Code::kConflict, std::string(trim(result.err)));
  co_return result.out;
}

// Handles GET /panal/nodes/NODE/upgrade.
Task<Result<>> report_upgrade(UpgradeScript script, ApiDeps& deps, Call& call) {
  CO_TRY(const std::string output, co_await run_upgrade_step(script, {"status"}, ""));
  auto lines = split(trim(output), '\n');
  lines.resize(std::max<size_t>(lines.size(), 3));
  const Result<> permitted = check_settings_permit_upgrade(deps);
  const JsonObject status{{"Version", kVersion},
                          {"Architecture", deps.system_info.architecture},
                          {"Installation", lines[0]},
                          {"InProgress", lines[1] == "running"},
                          {"Received", lines[2]},
                          {"Error", join(std::span(lines).subspan(3), "\n")},
                          {"Obstacle", permitted ? "" : permitted.error().message}};
  co_return co_await call.reply_json(200, status);
}

// Handles POST /panal/nodes/NODE/upgrade.
Task<Result<>> start_upgrade(UpgradeScript script, ApiDeps& deps, Call& call) {
  CO_TRY(const Json body, co_await read_json_body(call));
  const std::string sha256 = call.request().param("sha256");
  CO_TRYV(check_release_digest(sha256));
  CO_TRYV(check_settings_permit_upgrade(deps));
  CO_TRYV(co_await run_upgrade_step(script, {"start", sha256}, string_at(body, {"UnlockKey"})));
  log::info("started an upgrade", {{"sha256", sha256}, {"remote", call.request().remote}});
  co_return co_await call.reply(202);
}

}  // namespace

void add_upgrade_routes(Api& api, AsioLoop& loop, const std::string& program_dir) {
  const UpgradeScript script{loop, program_dir + "/setup/node-upgrade"};
  const auto add = [&](const char* method, const char* pattern, auto handler) {
    api.route(method, pattern, Access::kAdmin, std::bind_front(handler, script), RouteScope::kSwarmNodes);
  };
  add("PUT", "/panal/nodes/{}/release", receive_release);
  add("GET", "/panal/nodes/{}/upgrade", report_upgrade);
  add("POST", "/panal/nodes/{}/upgrade", start_upgrade);
}

}  // namespace panal
