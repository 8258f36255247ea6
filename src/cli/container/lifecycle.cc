#include "cli/container/commands.h"
#include "cli/options/resources.h"

namespace panal::cli {

std::string container_path(const std::string& name, std::string_view rest) {
  return "/containers/" + url_encode(name) + std::string(rest);
}

static Result<int> post_each(Session& s, const std::string& rest) {
  return for_each_word(s, [&](const std::string& name) -> Result<> {
    TRYV(s.engine.call("POST", container_path(name, rest)));
    return {};
  });
}

static Result<int> end_each(Session& s, const std::string& verb) {
  std::string query = "?";
  if (s.args.has("signal")) query += "signal=" + url_encode(s.args.get("signal")) + "&";
  if (s.args.has("timeout")) query += "t=" + s.args.get("timeout") + "&";
  query.pop_back();
  return post_each(s, verb + query);
}

Result<int> stop_containers(Session& s) { return end_each(s, "/stop"); }
Result<int> restart_containers(Session& s) { return end_each(s, "/restart"); }
Result<int> pause_containers(Session& s) { return post_each(s, "/pause"); }
Result<int> unpause_containers(Session& s) { return post_each(s, "/unpause"); }

Result<int> kill_containers(Session& s) {
  const std::string signal = s.args.get("signal");
  return post_each(s, "/kill" + (signal.empty() ? "" : "?signal=" + url_encode(signal)));
}

// With --force one that is not there is told, but no failure.
Result<int> remove_containers(Session& s) {
  const bool force = s.args.on("force");
  std::string query = "?";
  for (const auto& [flag, name] : {std::pair{"force", "force"}, {"volumes", "v"}, {"link", "link"}})
    if (s.args.on(flag)) query += std::string(name) + "=1&";
  query.pop_back();
  std::vector<std::string> missing;
  std::vector<std::string> errors;
  for (const auto& name : s.args.words) {
    const std::string bare = name.starts_with('/') ? name.substr(1) : name;
    if (bare.empty()) return fail(Code::kInvalid, "Container name cannot be empty");
    const auto done = s.engine.remove(container_path(bare, query));
    if (done)
      std::puts(name.c_str());
    else
      (force && done.error().code == Code::kNotFound ? missing : errors).push_back(done.error().message);
  }
  std::fflush(stdout);
  for (const auto* all : {&missing, &errors})
    for (const auto& message : *all) complain(message);
  return errors.empty() ? 0 : 1;
}

Result<int> wait_containers(Session& s) {
  std::vector<std::string> errors;
  for (const auto& name : s.args.words) {
    const auto answer = s.engine.post(container_path(name, "/wait"));
    if (answer)
      std::printf("%lld\n", static_cast<long long>(number_at(*answer, {"StatusCode"})));
    else
      errors.push_back(answer.error().message);
    std::fflush(stdout);
  }
  for (const auto& error : errors) complain(error);
  return errors.empty() ? 0 : 1;
}

Result<int> rename_container(Session& s) {
  const std::string from = s.args.words[0], to = s.args.words[1];
  if (from.empty() || to.empty())
    return fail(Code::kInvalid, "Error: Neither old nor new names may be empty");
  const auto done = s.engine.call("POST", container_path(from, "/rename?name=" + url_encode(to)));
  if (!done)
    return fail(done.error().code,
                done.error().message + "\nError: failed to rename container named " + from);
  return 0;
}

Result<int> update_containers(Session& s) {
  JsonObject wish;
  TRYV(add_resources(s.args, wish));
  if (s.args.has("restart")) {
    TRY(wish["RestartPolicy"], restart_policy(s.args.get("restart")));
  }
  if (wish.empty()) return fail(Code::kInvalid, "you must provide one or more flags when using this command");
  std::vector<std::string> warnings;
  const auto done = for_each_word(s, [&](const std::string& name) -> Result<> {
    TRY(const Json answer, s.engine.post(container_path(name, "/update"), wish));
    for (const auto& warning : array_at(answer, {"Warnings"})) warnings.push_back(str(warning));
    return {};
  });
  for (const auto& warning : warnings) complain(warning);
  return done;
}

}  // namespace panal::cli
