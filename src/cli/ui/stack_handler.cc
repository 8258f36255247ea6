#include "cli/ui/stack_handler.h"

#include <atomic>
#include <deque>

#include "base/json.h"
#include "cli/stack/deploy.h"
#include "cli/stack/removal.h"
#include "cli/ui/stack_preview.h"
#include "compose/stack/upload.h"
#include "io/event.h"

namespace panal::cli {

namespace {

constexpr size_t kLongestBody = 2 << 20;  // a file of 1 MB, with its quotes and line ends escaped
constexpr Duration kPulse = 30s;          // an empty line, so that the page knows that the connection lives

struct StackRequest {
  compose::SentFile sent;
  bool prunes = false;
  bool hands_login = false;
};

Result<StackRequest> request_in(const std::string& body) {
  TRY(const Json json, parse_json(body));
  StackRequest out;
  out.sent.stack = text_at(json, {"stack"});
  out.sent.text = text_at(json, {"text"});
  for (const auto& [name, value] : object_at(json, {"values"})) out.sent.values[name] = str(value);
  out.prunes = text_at(json, {"prune"}) == "true";
  out.hands_login = text_at(json, {"login"}) == "true";
  if (out.sent.stack.empty()) return fail(Code::kInvalid, "a stack name is required");
  return out;
}

/// As if `panal stack deploy` had been typed. A session of its own: its engine is used on another thread.
Session deployment(const Session& page, const StackRequest& request) {
  std::vector<std::string> words = {"stack", "deploy"};
  const Command& command = *find_command(words);
  Args args;
  args.set_defaults(command.flags);
  args.words = {request.sent.stack};
  if (request.hands_login) args.add({"with-registry-auth", 0, Kind::kSwitch, ""}, "true");
  const Config config = Config::load(page.config.folder());  // with logins that came since
  return {
      page.program, "panal stack deploy",
      page.folder,  command,
      args,         config,
      page.choice,  Engine(page.engine.address(), page.config.headers(), environment("DOCKER_API_VERSION"))};
}

JsonObject fault_json(const Error& error) {
  const compose::Fault fault = compose::fault_of(error.message);
  JsonObject out{{"message", fault.message}};
  if (fault.line) out["line"] = fault.line;
  if (fault.line) out["column"] = fault.column;
  if (error.code == Code::kForbidden) out["needs_files"] = true;
  return out;
}

JsonArray variables_json(const compose::SentFile& sent) {
  JsonArray out;
  for (const compose::WantedVariable& one : compose::wanted_variables(sent)) {
    JsonObject variable{{"name", one.name}, {"missing", one.is_missing}, {"secret", one.is_secret}};
    if (one.fallback) variable["fallback"] = *one.fallback;
    out.push_back(std::move(variable));
  }
  return out;
}

std::string look_at(Session session, const StackRequest& request) {
  JsonArray warnings;
  const auto warn = [&](const std::string& text) { warnings.push_back(Json(text)); };
  JsonObject out{{"variables", variables_json(request.sent)}};
  const auto project = compose::load_sent(request.sent);
  if (project)
    for (const std::string& warning : project->warnings) warn(warning);
  auto plan = project ? planned_changes(session, *project, warn) : Result<JsonArray>(fail(project.error()));
  if (plan)
    out["plan"] = std::move(*plan);
  else
    out["fault"] = fault_json(plan.error());
  out["warnings"] = std::move(warnings);
  return dump(out) + "\n";
}

}  // namespace

/// One deployment or removal: its thread writes lines, the loop sends them.
struct Stacks::Course {
  explicit Course(AsioLoop& loop) : loop(loop) {}
  void say(const char* kind, Json what) {
    loop.post([this, line = dump(JsonObject{{kind, std::move(what)}}) + "\n"] {
      lines.push_back(line);
      news.notify(loop);
    });
  }
  compose::Tell teller(const char* kind) {
    return [this, kind](const std::string& text) { say(kind, Json(text)); };
  }

  AsioLoop& loop;
  std::deque<std::string> lines;
  Event news;
  std::atomic<bool> is_given_up = false;
  bool has_ended = false;
};

Task<void> Stacks::carry_out(std::shared_ptr<Course> course, Work work) {
  const std::function<Result<>()> run = [&] { return work(*course); };
  const auto done = co_await blocking(loop_, run, Lane::kLong);
  course->say(done ? "done" : "fault", done ? Json(true) : Json(fault_json(done.error())));
  co_await loop_.yield();  // behind the last line
  course->has_ended = true;
  course->news.notify(loop_);
}

// A page that has gone stops what only waits; what is being changed is changed to its end.
Task<Result<>> Stacks::follow(HttpExchange& http, Work work) {
  const auto course = std::make_shared<Course>(loop_);
  http.on_close([course] { course->is_given_up = true; });
  CO_TRYV(co_await http.begin(200, "application/json"));
  scope_.spawn(carry_out(course, std::move(work)));
  while (!course->has_ended || !course->lines.empty()) {
    std::string line = "{}\n";
    if (!course->lines.empty()) {
      line = std::move(course->lines.front());
      course->lines.pop_front();
    } else if (co_await course->news.wait(loop_, kPulse)) {
      continue;
    }
    CO_TRYV(co_await http.write(line));
  }
  co_return co_await http.end();
}

Task<Result<>> Stacks::answer_known(HttpExchange& http) {
  const HttpRequest& r = http.request();
  const bool looks = r.path == "/stacks/look", removes = r.path == "/stacks/remove";
  if (r.method != "POST" || !(looks || removes || r.path == "/stacks/deploy"))
    co_return fail(Code::kNotFound, "page not found");
  CO_TRY(const std::string body, co_await http.body(kLongestBody));
  CO_TRY(const StackRequest request, request_in(body));
  Session session = deployment(session_, request);
  if (looks) {
    const std::function<std::string()> look = [&] { return look_at(session, request); };
    co_await http.reply(200, co_await blocking(loop_, look, Lane::kRemote));
    co_return Result<>{};
  }
  co_return co_await follow(http, [session, request, removes](Course& course) mutable -> Result<> {
    const auto tell = course.teller("told"), warn = course.teller("warning");
    if (removes) {
      TRYV(remove_stack(session.engine, request.sent.stack, tell, warn));
      return {};
    }
    TRY(const compose::Project project, compose::load_sent(request.sent));
    compose::StackWish wish{.prunes = request.prunes};
    wish.tell = tell;
    wish.warn = warn;
    wish.read = [](const std::string& path) -> Result<std::string> {
      return fail(
          Code::kForbidden,
          path + ": a stack that is deployed from the web UI cannot refer to files; use panal stack deploy");
    };
    wish.is_given_up = [&course] { return course.is_given_up.load(); };
    TRY(const int code, deploy_project(session, project, wish));
    if (code != 0)
      return fail(Code::kInternal, "the update of a service that other services depend on was rolled back");
    return {};
  });
}

Task<void> Stacks::answer(HttpExchange& http) {
  const auto done = co_await answer_known(http);
  if (done || http.started()) co_return;
  co_await http.reply(http_status(done.error().code),
                      dump(JsonObject{{"message", done.error().message}}) + "\n");
}

}  // namespace panal::cli
