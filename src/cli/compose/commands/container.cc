// Commands about one container of a service, and about how containers end.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <ctime>
#include <mutex>
#include <thread>

#include "base/text.h"
#include "base/time.h"
#include "cli/compose/operations/subprocess.h"
#include "cli/compose/selection.h"
#include "cli/terminal/stdio.h"
#include "client/client.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

// `panal VERB FLAGS... CONTAINER WORDS...`, with those flags of the call that have the same name there.
Result<int> pass_on(Call& call, const std::string& verb, std::initializer_list<const char*> flags,
                    const std::vector<std::string>& more = {}) {
  const std::string service = call.args.words[0];
  call.args.words = {service};
  TRY(const Known known, known_project(call));
  TRY(const Container container, one_of(call, known, service));
  if (manners().rehearses) {
    tell("Container", container.name, verb == "commit" ? "Committed" : "Exported");
    return 0;
  }
  std::vector<std::string> words = {verb};
  for (const char* flag : flags) {
    for (const std::string& value : call.args.all(flag))
      words.push_back("--" + std::string(flag) + "=" + value);
  }
  words.push_back(container.id);
  words.insert(words.end(), more.begin(), more.end());
  return run_program(call, words);
}

}  // namespace

Result<int> attach_command(Call& call) {
  return pass_on(call, "attach", {"detach-keys", "no-stdin", "sig-proxy"});
}

Result<int> commit_command(Call& call) {
  const std::vector<std::string> image(call.args.words.begin() + 1, call.args.words.end());
  return pass_on(call, "commit", {"author", "change", "message", "pause"}, image);
}

Result<int> export_command(Call& call) { return pass_on(call, "export", {"output"}); }

Result<int> stats_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(const std::vector<Container> all, chosen(call, known));
  std::vector<std::string> words = {"stats"};
  for (const char* flag : {"format", "no-stream", "no-trunc"}) {
    if (call.args.has(flag)) words.push_back("--" + std::string(flag) + "=" + call.args.get(flag));
  }
  const size_t flags = words.size();
  for (const Container& container : all) {
    if (container.state == "running" || call.args.on("all")) words.push_back(container.name);
  }
  if (words.size() == flags)
    return fail(Code::kNotFound, "the project has no running containers; start them with `panal compose up`");
  return run_program(call, words);
}

namespace {

// "2026-05-01 10:20:30.123456", as the clock on the wall has it.
std::string local_time(WallTime time) {
  const auto micros = std::chrono::floor<std::chrono::microseconds>(time).time_since_epoch().count();
  const time_t seconds = micros / 1'000'000;
  tm parts{};
  ::localtime_r(&seconds, &parts);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts);
  std::string fraction = std::to_string(1'000'000 + micros % 1'000'000);
  fraction[0] = '.';
  return text + fraction;
}

// Without zeros at the end of the fraction.
std::string as_go(WallTime time) {
  std::string out = rfc3339_nano(time);
  const size_t end = out.find_last_not_of("0Z");
  if (out.contains('.')) out = out.substr(0, out[end] == '.' ? end : end + 1) + "Z";
  return out;
}

// What happened to a container, in one line.
std::string line_of(const Json& event, bool as_json) {
  using cli::text_at;
  JsonObject attributes;
  std::string shown;
  for (const auto& [name, value] : cli::object_at(event, {"Actor", "Attributes"})) {
    if (name.starts_with(label::kPrefix)) continue;
    attributes[name] = value;
    shown += (shown.empty() ? "" : ", ") + std::string(name) + "=" + str(value);
  }
  const WallTime time{Duration(cli::number_at(event, {"timeNano"}))};
  const std::string service = text_at(event, {"Actor", "Attributes", label::kService});
  const std::string id = text_at(event, {"Actor", "ID"});
  const std::string action = text_at(event, {"Action"});
  if (as_json)
    return dump(JsonObject{{"action", action},
                           {"attributes", std::move(attributes)},
                           {"id", id},
                           {"service", service},
                           {"time", as_go(time)},
                           {"type", "container"}});
  return local_time(time) + " container " + action + " " + id + " (" + shown + ")";
}

}  // namespace

Result<int> events_command(Call& call) {
  TRY(const Known known, known_project(call));
  const std::vector<std::string>& names = call.args.words;
  if (!names.empty()) TRYV(chosen(call, known));
  const JsonObject filters{{"type", JsonArray{"container"}},
                           {"label", JsonArray{Json(label::kProject + "=" + known.project.name)}}};
  std::string path = "/events?filters=" + url_encode(dump(filters));
  for (const char* flag : {"since", "until"}) {
    if (call.args.has(flag)) path += std::string("&") + flag + "=" + url_encode(call.args.get(flag));
  }
  std::string open;  // the begin of a line
  TRYV(call.api.stream("GET", path, "", [&](std::string_view data) {
    open += data;
    for (size_t end = open.find('\n'); end != std::string::npos; end = open.find('\n')) {
      const auto event = parse_json(open.substr(0, end));
      open.erase(0, end + 1);
      if (!event) continue;
      const std::string service = cli::text_at(*event, {"Actor", "Attributes", label::kService});
      if (!names.empty() && std::ranges::find(names, service) == names.end()) continue;
      if (cli::text_at(*event, {"Actor", "Attributes", label::kOneOff}) == "True") continue;
      cli::write_or_exit(1, line_of(*event, call.args.on("json")) + "\n");
    }
    return true;
  }));
  return 0;
}

Result<int> wait_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(const std::vector<Container> all, chosen(call, known));
  if (all.empty()) return fail(Code::kNotFound, "no containers for project \"" + known.project.name + "\"");
  std::mutex mutex;
  int code = 0;
  bool has_ended = false;
  Result<> down;
  TRYV(all_at_once(all, [&](const Container& container) -> Result<> {
    const auto ended = post(call.api, "/containers/" + container.id + "/wait");
    const std::lock_guard lock(mutex);
    // With --down-project the others are gone before they are asked.
    if (!ended) return has_ended ? Result<>() : Result<>(fail(ended.error()));
    const int own = static_cast<int>(cli::number_at(*ended, {"StatusCode"}));
    if (has_ended && call.args.on("down-project")) return {};
    code = own;
    std::printf("container \"%s\" exited with status code %d\n", container.id.c_str(), own);
    std::fflush(stdout);
    if (!has_ended && call.args.on("down-project")) {
      Call other{call.api, call.wish, {}, call.origin, call.ansi};
      const auto done = down_command(other);
      if (!done) down = fail(done.error());
    }
    has_ended = true;
    return {};
  }));
  TRYV(std::move(down));
  return code;
}

}  // namespace panal::compose
