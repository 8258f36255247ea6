// Commands that another command of `panal` carries out, once the container or image is known.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>
#include <thread>

#include "base/text.h"
#include "cli/attach/stream_copier.h"
#include "cli/compose/log_follower.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/image_builder.h"
#include "cli/compose/operations/images.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/operations/subprocess.h"
#include "cli/compose/selection.h"
#include "cli/options/key_values.h"
#include "cli/terminal/stdio.h"
#include "compose/load/env_file.h"
#include "compose/normalize/normalize.h"
#include "compose/plan/convert.h"
#include "compose/spec/short_syntax.h"

namespace panal::compose {
namespace {

// The service and what follows it, which is not for us.
Result<std::vector<std::string>> take_command(Call& call, const std::string& verb) {
  if (call.args.words.empty()) return fail(Code::kInvalid, verb + " requires a service name");
  std::vector<std::string> command(call.args.words.begin() + 1, call.args.words.end());
  call.args.words.resize(1);
  return command;
}

bool has_terminal() { return ::isatty(0) && ::isatty(1); }

std::string random_hex(size_t digits) {
  std::string bytes(digits / 2, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0) return std::string(digits, '0');
  return hex(bytes);
}

}  // namespace

Result<int> exec_command(Call& call) {
  TRY(const std::vector<std::string> command, take_command(call, "exec"));
  if (command.empty()) return fail(Code::kInvalid, "exec requires a command to run");
  TRY(const Known known, known_project(call));
  TRY(const Container container, one_of(call, known, call.args.words[0]));
  const Args& args = call.args;
  std::vector<std::string> words = {"exec"};
  if (args.on("detach"))
    words.emplace_back("--detach");
  else if (args.on("interactive"))
    words.emplace_back("--interactive");
  if (has_terminal() && args.on("tty") && !args.on("no-tty") && !args.on("detach"))
    words.emplace_back("--tty");
  if (args.on("privileged")) words.emplace_back("--privileged");
  for (const char* flag : {"user", "workdir"}) {
    if (args.has(flag)) words.insert(words.end(), {std::string("--") + flag, args.get(flag)});
  }
  for (const std::string& variable : args.all("env")) words.insert(words.end(), {"--env", variable});
  words.push_back(container.id);
  words.insert(words.end(), command.begin(), command.end());
  return run_program(call, words);
}

// SERVICE:PATH, and no path of this machine.
static bool is_inside(const std::string& path) {
  return path.contains(':') && !path.starts_with('/') && !path.starts_with('.');
}

// Into a service means into all its containers, out of it: out of one.
static Result<std::vector<Container>> copied_containers(const Call& call, const Known& known,
                                                        const std::string& service, bool is_into) {
  const auto index = call.args.number("index");
  std::vector<Container> out = known.containers;
  std::erase_if(out, [&](const Container& container) {
    return container.service != service || (index && container.number != index) ||
           (container.is_one_off && (index || !call.args.on("all")));
  });
  if (out.empty()) return fail(Code::kNotFound, "no container found for service \"" + service + "\"");
  std::ranges::stable_partition(out, [](const Container& one) { return one.state == "running"; });
  if (!is_into) out.resize(1);
  return out;
}

Result<int> cp_command(Call& call) {
  const std::vector<std::string> paths = call.args.words;
  const bool is_into = is_inside(paths[1]);
  if (is_into == is_inside(paths[0]))
    return fail(Code::kInvalid,
                "cp requires a source and a destination, exactly one of which has the form SERVICE:PATH");
  call.args.words.clear();
  TRY(const Known known, known_project(call));
  const std::string& there = paths[is_into];
  const size_t colon = there.find(':');
  TRY(const std::vector<Container> containers,
      copied_containers(call, known, there.substr(0, colon), is_into));
  if (containers.size() > 1 && paths[0] == "-")
    return fail(Code::kInvalid, "cannot copy stdin to several containers; select one with --index");
  for (const Container& container : containers) {
    if (manners().rehearses) {
      tell("Container", container.name, "Copied");
      continue;
    }
    std::vector<std::string> words = {"cp"};
    for (const char* flag : {"archive", "follow-link"}) {
      if (call.args.on(flag)) words.push_back(std::string("--") + flag);
    }
    const std::string inside = container.id + there.substr(colon);
    words.insert(words.end(), {is_into ? paths[0] : inside, is_into ? inside : paths[1]});
    TRY(const int code, run_program(call, words));
    if (code) return code;
  }
  return 0;
}

Result<int> top_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRY(const std::vector<Container> all, chosen(call, known));
  for (const Container& container : all) {
    if (container.state != "running") continue;
    std::printf("%s\n", container.name.c_str());
    std::fflush(stdout);
    TRY(const int code, run_program(call, {"top", container.id}));
    if (code) return code;
    std::puts("");
  }
  return 0;
}

static Dependencies dependencies_of(const Args& args, const char* flag) {
  return args.on(flag) ? Dependencies::kIncluded : Dependencies::kLeftOut;
}

Result<int> pull_command(Call& call) {
  const Args& args = call.args;
  const std::string policy = args.get("policy");
  if (policy != "always" && policy != "missing")
    return fail(Code::kInvalid, "invalid value for --policy: \"" + policy + "\": must be always or missing");
  TRY(const Project project, project_of(call, args.words));
  TRY(const std::vector<std::string> names,
      named_services(project, args.words, dependencies_of(args, "include-deps")));
  std::set<std::string> done;
  std::set<std::string> buildable;
  for (const YamlEntry& service : project.section("services").entries)
    if (service.value.find("build")) buildable.insert(tagged_image_of(project, service.key));
  for (const std::string& name : names) {
    const YamlNode& service = *project.section("services").find(name);
    const std::string image = service.text_of("image");
    const bool can_build = buildable.contains(tagged_image_of(project, name));
    if (image.empty() || (can_build && args.on("ignore-buildable")) || !done.insert(image).second) continue;
    if (policy == "missing" && call.api.call("GET", "/images/" + url_encode(image) + "/json")) continue;
    const auto pulled = pull_image(call, project, name, args.on("quiet"));
    if (pulled || can_build) continue;
    if (!args.on("ignore-pull-failures")) return fail(pulled.error());
    warn(pulled.error().message);
  }
  return 0;
}

namespace {

// What is built here and has a name of its own.
Result<> push_images(Call& call, const Project& project, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const YamlNode& service = *project.section("services").find(name);
    const YamlNode* build = service.find("build");
    if (!build || !service.find("image")) continue;
    std::vector<std::string> images = {service.text_of("image")};
    const YamlNode* tags = build->find("tags");
    for (const YamlNode& tag : tags ? tags->items : std::vector<YamlNode>()) images.push_back(tag.text);
    for (const std::string& image : images) {
      if (manners().rehearses) {
        tell("Image", image, "Pushed");
        continue;
      }
      std::vector<std::string> words = {"push", image};
      if (call.args.on("quiet")) words.emplace_back("--quiet");
      TRY(const int code, run_program(call, words));
      if (code == 0) continue;
      const std::string wrong = "failed to push image " + image + " of service \"" + name + "\"";
      if (!call.args.on("ignore-push-failures")) return fail(Code::kInternal, wrong);
      warn(wrong);
    }
  }
  return {};
}

}  // namespace

Result<int> push_command(Call& call) {
  TRY(const Project project, project_of(call, call.args.words));
  TRY(const std::vector<std::string> names,
      named_services(project, call.args.words, dependencies_of(call.args, "include-deps")));
  TRYV(push_images(call, project, names));
  return 0;
}

Result<int> build_command(Call& call) {
  const Args& args = call.args;
  TRY(const Project project, project_of(call, args.words));
  TRY(const std::vector<std::string> names,
      named_services(project, args.words, dependencies_of(args, "with-dependencies")));
  std::vector<std::string> flags;
  for (const char* flag : {"check", "no-cache", "pull", "quiet"}) {
    if (args.on(flag)) flags.push_back(std::string("--") + flag);
  }
  for (const char* flag : {"build-arg", "builder", "memory", "progress", "provenance", "sbom", "ssh"}) {
    for (const std::string& value : args.all(flag))
      flags.insert(flags.end(), {std::string("--") + flag, value});
  }
  ImageBuilds builds(call, project, flags);
  bool has_built = false;
  for (const std::string& name : names) {
    if (!project.section("services").find(name)->find("build")) continue;
    TRYV(builds.build(name));
    has_built = true;
  }
  if (!has_built) warn("No services to build");
  if (args.on("push")) TRYV(push_images(call, project, names));
  return 0;
}

Result<int> logs_command(Call& call) {
  TRY(const Known known, known_project(call));
  TRYV(chosen(call, known));  // It rejects unknown services.
  const Args& args = call.args;
  FollowOptions options{.project = known.project.name,
                        .index = args.number("index"),
                        .follows = args.on("follow"),
                        .shows_timestamps = args.on("timestamps")};
  if (!args.words.empty()) options.services.emplace(args.words.begin(), args.words.end());
  TRY(std::string query, cli::time_query(args));
  if (const size_t until = query.find("&until="); until != query.npos) {
    options.until = query.substr(until);
    query.resize(until);
  }
  if (args.has("tail")) query += "&tail=" + url_encode(args.get("tail"));
  const bool follows = options.follows;
  Prefixes prefixes(!args.on("no-log-prefix"), has_colors(call));
  Followers followers(call.api, prefixes, std::move(options));
  TRYV(followers.start_logs(query));
  while (!followers.are_done() && followers.status()) {
    if (follows && cli::stdout_is_closed()) cli::exit_by_sigpipe();
    std::this_thread::sleep_for(follows ? 20ms : 2ms);
  }
  const Result<> status = followers.status();
  exit_process(status ? Result<int>(0) : fail(status.error()));
}

namespace {

Result<> add_short_forms(YamlNode& service, std::string_view field, Short form,
                         const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    TRY(const std::vector<YamlNode> made, long_forms(form, YamlNode::of(word)));
    YamlNode& all = service.at(field);
    if (!all.is_list()) all = YamlNode::list();
    all.items.insert(all.items.end(), made.begin(), made.end());
  }
  return {};
}

// What the flags of `run` change in the service, and nothing of it in the file.
Result<> change_service(YamlNode& service, const Args& args, const std::vector<std::string>& command,
                        const Project& project) {
  const auto list = [](const std::vector<std::string>& words) {
    YamlNode out = YamlNode::list();
    for (const std::string& word : words) out.items.push_back(YamlNode::of(word));
    return out;
  };
  if (!command.empty()) service.at("command") = list(command);
  if (args.has("entrypoint")) {
    TRY(const std::vector<std::string> entrypoint, cli::shell_words(args.get("entrypoint")));
    service.at("entrypoint") = list(entrypoint);
    if (command.empty()) service.erase("command");
  }
  if (args.has("user")) service.at("user") = YamlNode::of(args.get("user"));
  if (args.has("workdir")) service.at("working_dir") = YamlNode::of(args.get("workdir"));
  for (const std::string& path : args.all("env-from-file")) {
    TRY(const std::string text, read_file(path.starts_with('/') ? path : project.folder + "/" + path));
    const auto lines = env_lines(text, {[&](const std::string& name) -> std::optional<std::string> {
                                   const auto there = project.variables.find(name);
                                   if (there == project.variables.end()) return std::nullopt;
                                   return there->second;
                                 }});
    if (!lines) return fail(lines.error().code, path + ": " + lines.error().message);
    YamlNode& all = service.at("environment");
    if (!all.is_map()) all = YamlNode::map();
    for (const EnvLine& line : *lines) all.at(line.name) = YamlNode::of(line.value);
  }
  for (const auto& [flag, field, opposite] :
       {std::tuple("cap-add", "cap_add", "cap_drop"), std::tuple("cap-drop", "cap_drop", "cap_add")}) {
    for (const std::string& capability : args.all(flag)) {
      if (YamlNode* other = service.find(opposite))
        std::erase_if(other->items, [&](const YamlNode& item) { return item.text == capability; });
      YamlNode& all = service.at(field);
      if (!all.is_list()) all = YamlNode::list();
      all.items.push_back(YamlNode::of(capability));
    }
  }
  for (const auto& [flag, field] : {std::pair("env", "environment"), std::pair("label", "labels")}) {
    for (const std::string& pair : args.all(flag)) {
      YamlNode& all = service.at(field);
      if (!all.is_map()) all = YamlNode::map();
      const size_t equals = pair.find('=');
      if (equals != std::string::npos)
        all.at(pair.substr(0, equals)) = YamlNode::of(pair.substr(equals + 1));
      else if (const auto value = project.variables.find(pair); value != project.variables.end())
        all.at(pair) = YamlNode::of(value->second);
    }
  }
  if (args.on("detach") || !has_terminal() || args.on("no-TTY") || !args.on("tty"))
    service.erase("tty");
  else
    service.at("tty") = YamlNode::boolean(true);
  service.at("stdin_open") = YamlNode::boolean(args.on("interactive"));
  // Beside the service's own container its ports are taken.
  if (!args.on("service-ports")) service.erase("ports");
  TRYV(add_short_forms(service, "ports", Short::kPort, args.all("publish")));
  TRYV(add_short_forms(service, "volumes", Short::kVolume, args.all("volume")));
  const Folders folders{project.folder, std::getenv("HOME") ? std::getenv("HOME") : "/"};
  Sources sources;
  return shape_object(service, kService, "run", folders, sources);
}

}  // namespace

Result<int> run_command(Call& call) {
  TRY(const std::vector<std::string> command, take_command(call, "run"));
  const std::string name = call.args.words[0];
  const Args& args = call.args;
  if (args.on("quiet")) manners().is_quiet = true;
  TRY(Project project, project_of(call, {name}));
  YamlNode* there = project.model.find("services")->find(name);
  if (!there) return fail(Code::kNotFound, "no such service: " + name);

  UpWish needs;
  needs.recreate = Recreate::kNever;
  needs.recreate_dependencies = Recreate::kNever;
  TRY(needs.pull, pull_of(args));
  needs.removes_orphans = args.on("remove-orphans");
  needs.pulls_quietly = args.on("quiet-pull");
  needs.builds_quietly = args.on("quiet-build");
  if (const YamlNode* all = there->find("depends_on"); all && !args.on("no-deps")) {
    for (const YamlEntry& dependency : all->entries)
      if (project.section("services").find(dependency.key)) needs.services.push_back(dependency.key);
  }
  if (!needs.services.empty()) {
    Up up(call, project, needs);
    TRYV(up.make());
    TRYV(up.start());
    TRYV(wait_for_dependencies(call.api, project, name));
  }
  // Only the image, and networks and volumes of its own.
  UpWish only;
  only.services = {name};
  only.takes_dependencies = false;
  only.builds = args.on("build");
  only.pull = needs.pull;
  only.pulls_quietly = args.on("quiet-pull");
  only.builds_quietly = args.on("quiet-build");
  only.makes_containers = false;
  Up surroundings(call, project, only);
  TRYV(surroundings.make());
  TRYV(change_service(*there, args, command, project));
  TRY(const std::string id, surroundings.create_one_off({.service = name,
                                                         .name = args.get("name"),
                                                         .slug = random_hex(64),
                                                         .has_aliases = args.on("use-aliases"),
                                                         .removes_itself = args.on("rm")}));
  if (args.on("detach")) {
    TRYV(post(call.api, "/containers/" + id + "/start"));
    std::puts(id.c_str());
    return 0;
  }
  const auto code = run_program(call, args.on("interactive")
                                          ? std::vector<std::string>{"start", "--attach", "--interactive", id}
                                          : std::vector<std::string>{"start", "--attach", id});
  // This removes a container that failed to start. One that is still running refuses, and removes itself.
  if (args.on("rm")) (void)remove(call.api, "/containers/" + id + "?v=1");
  return code;
}

}  // namespace panal::compose
