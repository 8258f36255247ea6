// Implements `compose run`, which starts a one-off container of a service.
#include <fcntl.h>
#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "base/text.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/delegate.h"
#include "cli/options/key_values.h"
#include "compose/load/env_file.h"
#include "compose/normalize/normalize.h"
#include "compose/spec/short_syntax.h"

namespace panal::compose {

namespace {

// Returns the 64 hexadecimal digits that identify a one-off container.
Result<std::string> random_slug() {
  std::string bytes(32, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0) return fail(sys_error(errno, "getentropy"));
  return hex(bytes);
}

// These two return the service's field, and first replace it with an empty list or map unless it is one.
YamlNode& list_field(YamlNode& service, std::string_view field) {
  YamlNode& node = service.at(field);
  if (!node.is_list()) node = YamlNode::list();
  return node;
}

YamlNode& map_field(YamlNode& service, std::string_view field) {
  YamlNode& node = service.at(field);
  if (!node.is_map()) node = YamlNode::map();
  return node;
}

YamlNode to_yaml_list(const std::vector<std::string>& values) {
  YamlNode out = YamlNode::list();
  for (const std::string& value : values) out.items.push_back(YamlNode::string(value));
  return out;
}

Result<> set_command(YamlNode& service, const Args& args, const std::vector<std::string>& command) {
  if (args.has("entrypoint")) {
    TRY(const std::vector<std::string> entrypoint, cli::parse_command_flag(args.get("entrypoint")));
    service.at("entrypoint") = to_yaml_list(entrypoint);
    // The service's command consists of arguments for the entrypoint that was just replaced.
    service.erase("command");
  }
  if (!command.empty()) service.at("command") = to_yaml_list(command);
  return {};
}

Result<> add_env_from_file(YamlNode& service, const Project& project, const std::string& path) {
  TRY(const std::string text, read_project_file(path == "-" ? "./-" : path));
  const VariableLookup lookup{[&](const std::string& name) -> std::optional<std::string> {
    const auto found = project.variables.find(name);
    return found == project.variables.end() ? std::nullopt : std::optional(found->second);
  }};
  const auto entries = parse_env_file(text, lookup);
  if (!entries) return fail(wrap(path, entries.error()));
  YamlNode& environment = map_field(service, "environment");
  for (const EnvEntry& entry : *entries) environment.at(entry.name) = YamlNode::string(entry.value);
  return {};
}

// Adds KEY=VALUE pairs to the service's map `field`. A key without a value takes it from the project's
// variables, or is omitted.
void add_key_values(YamlNode& service, std::string_view field, const std::vector<std::string>& pairs,
                    const Variables& variables) {
  for (const std::string& pair : pairs) {
    YamlNode& map = map_field(service, field);
    if (const size_t equals = pair.find('='); equals != std::string::npos)
      map.at(pair.substr(0, equals)) = YamlNode::string(pair.substr(equals + 1));
    else if (const auto value = variables.find(pair); value != variables.end())
      map.at(pair) = YamlNode::string(value->second);
  }
}

// Adds the capabilities to `field` and removes them from `opposite`.
void move_capabilities(YamlNode& service, std::string_view field, std::string_view opposite,
                       const std::vector<std::string>& capabilities) {
  for (const std::string& capability : capabilities) {
    if (YamlNode* other = service.find(opposite))
      std::erase_if(other->items, [&](const YamlNode& item) { return item.text == capability; });
    list_field(service, field).items.push_back(YamlNode::string(capability));
  }
}

// Expands flag values such as "8080:80" to Compose's long syntax, and appends them to the list `field`.
Result<> add_short_syntax(YamlNode& service, std::string_view field, ShortSyntax syntax,
                          const std::vector<std::string>& values) {
  for (const std::string& value : values) {
    TRY(const std::vector<YamlNode> expanded, expand_short_syntax(syntax, YamlNode::string(value)));
    std::ranges::copy(expanded, std::back_inserter(list_field(service, field).items));
  }
  return {};
}

// By default, the container gets a terminal if the client runs in one. With --tty, it also gets one without.
bool wants_terminal(const Args& args) {
  if (args.get_bool("no-TTY") || !args.get_bool("tty")) return false;
  if (!args.has("tty")) return has_terminal();
  // A terminal would echo piped input, and never report its end.
  if (args.get_bool("detach") || !args.get_bool("interactive") || ::isatty(STDIN_FILENO)) return true;
  warn("--tty is ignored, because the input device is not a TTY; add --interactive=false to get a terminal");
  return false;
}

// Applies the flags of `run` to the in-memory definition of the service.
Result<> apply_run_flags(YamlNode& service, const CommandContext& ctx, const Project& project) {
  const Args& args = ctx.args;
  if (args.has("user")) service.at("user") = YamlNode::string(args.get("user"));
  if (args.has("workdir")) service.at("working_dir") = YamlNode::string(args.get("workdir"));
  for (const std::string& path : args.get_list("env-from-file"))
    TRYV(add_env_from_file(service, project, path));
  add_key_values(service, "environment", args.get_list("env"), project.variables);
  add_key_values(service, "labels", args.get_list("label"), project.variables);
  move_capabilities(service, "cap_add", "cap_drop", args.get_list("cap-add"));
  move_capabilities(service, "cap_drop", "cap_add", args.get_list("cap-drop"));

  if (wants_terminal(args))
    service.at("tty") = YamlNode::boolean(true);
  else
    service.erase("tty");
  service.at("stdin_open") = YamlNode::boolean(args.get_bool("interactive"));

  // The service's regular container may already publish the ports.
  if (!args.get_bool("service-ports")) service.erase("ports");
  TRYV(add_short_syntax(service, "ports", ShortSyntax::kPort, args.get_list("publish")));
  TRYV(add_short_syntax(service, "volumes", ShortSyntax::kVolume, args.get_list("volume")));
  // The flags have added raw values, so the service is normalized again. The paths from the files are
  // absolute already, and those on the command line start at the working directory.
  const NormalizeContext paths{ctx.load_options.working_dir, home_dir_of(ctx.load_options.environment)};
  SourceFiles sources;
  return normalize_object(service, kServiceSchema, "run", paths, sources);
}

// Sends whatever `action` and its child processes print to standard error.
Result<> with_stdout_on_stderr(const std::function<Result<>()>& action) {
  const Fd original(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  if (!original || ::dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
    return fail(sys_error(errno, "redirect standard output"));
  Result<> result = action();
  std::fflush(stdout);
  if (::dup2(original.get(), STDOUT_FILENO) < 0) return fail(sys_error(errno, "restore standard output"));
  return result;
}

// Starts the container. With --detach, it prints the ID. Otherwise, it attaches through `panal start
// --attach` and returns that command's exit code.
Result<int> start_one_off(const CommandContext& ctx, const std::string& id) {
  if (ctx.args.get_bool("detach")) {
    TRYV(ctx.client.containers().start(id));
    std::puts(id.c_str());
    return 0;
  }
  std::vector<std::string> argv = {"start", "--attach"};
  if (ctx.args.get_bool("interactive")) argv.emplace_back("--interactive");
  argv.push_back(id);
  const auto code = spawn_cli(ctx, argv);
  // This removes a container that failed to start. The request fails for one that is still running, which
  // AutoRemove then removes.
  if (ctx.args.get_bool("rm")) (void)ctx.client.containers().remove(id, {.volumes = true});
  return code;
}

}  // namespace

Result<int> run_command(CommandContext& ctx) {
  const std::vector<std::string> command = take_container_command(ctx.args);
  const Args& args = ctx.args;
  const std::string& name = args.positional[0];
  if (args.get_bool("quiet")) ctx.progress = ProgressMode::kQuiet;
  TRY(const Project project, load_command_project(ctx, {name}));
  TRY(const ImageOptions images, image_options(args));
  Converger converger(ctx, project,
                      {.services = {name},
                       .include_dependencies = !args.get_bool("no-deps"),
                       .is_one_off = true,
                       .remove_orphans = args.get_bool("remove-orphans"),
                       .images = images});
  // Standard output belongs to the container, but builds and the hooks of dependencies print there, too.
  TRYV(with_stdout_on_stderr([&]() -> Result<> {
    TRYV(converger.create_resources());
    return converger.start();
  }));
  YamlNode service = *converger.project().find_service(name);
  TRYV(set_command(service, args, command));
  TRYV(apply_run_flags(service, ctx, project));
  TRY(const std::string slug, random_slug());
  TRY(const std::string id, converger.create_one_off(service, {.service = name,
                                                               .name = args.get("name"),
                                                               .slug = slug,
                                                               .use_aliases = args.get_bool("use-aliases"),
                                                               .auto_remove = args.get_bool("rm")}));
  return start_one_off(ctx, id);
}

}  // namespace panal::compose
