// Implements `container run` and `container create`. If `run` fails before the process starts, it exits with
// 125, 126 or 127, as the Docker CLI does.
#include <fcntl.h>
#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "cli/command/help.h"
#include "cli/container/attach.h"
#include "cli/container/commands.h"
#include "cli/container/create_request.h"
#include "cli/image/reference.h"
#include "client/credentials.h"
#include "compose/plan/requests.h"

namespace panal::cli {

namespace {

int exit_code_for_start_error(const std::string& message) {
  if (message.contains("executable file not found") || message.contains("no such file or directory") ||
      message.contains("system cannot find the file specified"))
    return 127;
  return message.contains("permission denied") || message.contains("is a directory") ? 126 : 125;
}

int report_run_error(const Session& session, const std::string& message, int exit_code) {
  if (message.starts_with("invalid argument"))  // This is formatted like a flag parsing error.
    print_error(message + "\n\n" + usage_line(session.command, session.command_path) + "\n\nRun '" +
                session.command_path + " --help' for more information");
  else
    print_error(session.program + ": " + message + "\n\nRun '" + session.command_path +
                " --help' for more information");
  return exit_code;
}

Result<Json> try_create(Session& session, const JsonObject& body) {
  std::string query = "?";
  if (session.args.has("name")) query += "name=" + url_encode(session.args.get("name")) + "&";
  const std::string platform = resolve_platform(session.args);
  if (!platform.empty()) query += "platform=" + url_encode(platform) + "&";
  query.pop_back();
  return session.client.post("/containers/create" + query, body);
}

// Creates the container, pulling its image as --pull specifies, and returns its ID.
Result<std::string> create_with_pull(Session& session, const JsonObject& body) {
  const std::string image = session.args.positional[0], pull_policy = session.args.get("pull");
  const auto pull_now = [&] {
    return pull_image(session.client, session.config, image, resolve_platform(session.args), false, stderr,
                      session.args.get_bool("quiet"));
  };
  if (pull_policy == "always") TRYV(pull_now());
  auto created = try_create(session, body);
  const bool lacks_image = !created && created.error().code == Code::kNotFound &&
                           created.error().message.contains("No such image");
  if (lacks_image && pull_policy == "missing") {
    if (!session.args.get_bool("quiet")) report_missing_image(image);
    TRYV(pull_now());
    created = try_create(session, body);
  }
  if (!created) return fail(created.error());
  for (const auto& warning : array_at(*created, {"Warnings"})) print_error("WARNING: " + str(warning));
  return string_at(*created, {"Id"});
}

Result<> write_cidfile(const std::string& file, const std::string& id) {
  const Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!fd) return fail(sys_error(errno, "failed to create the container ID file", file));
  return write_all(fd.get(), id);
}

// Copies the user's registry credentials to the path where a client in the container reads them.
Result<> copy_credentials(Session& session, const std::string& id) {
  const std::string config = dump(JsonObject{{"auths", load_all_credentials(session.config)}});
  const std::string archive = compose::make_tar_archive(
      {{.path = std::string(kContainerConfigDir) + "/config.json", .content = config, .mode = 0600}});
  TRYV(session.client.call("PUT", container_path(id, "/archive?path=/"), archive));
  return {};
}

struct CreatedContainer {
  std::string id;
  JsonObject body;
};

// If the --cidfile exists, its container may still exist too, so the command refuses to create another one.
Result<CreatedContainer> create_from_flags(Session& session, int& exit_code) {
  CreatedContainer out;
  exit_code = 125;
  TRY(out.body, make_create_body(session));
  const std::string file = session.args.get("cidfile");
  if (!file.empty() && exists(file))
    return fail(Code::kInvalid,
                "container ID file found, make sure the other container isn't running or delete " + file);
  exit_code = 1;
  TRY(out.id, create_with_pull(session, out.body));
  if (session.args.get_bool("use-api-socket")) TRYV(copy_credentials(session, out.id));
  if (!file.empty()) TRYV(write_cidfile(file, out.id));
  return out;
}

}  // namespace

std::string resolve_platform(const Args& args) {
  return args.has("platform") ? args.get("platform") : get_env("DOCKER_DEFAULT_PLATFORM");
}

Result<int> create_container(Session& session) {
  int exit_code = 0;
  const auto created = create_from_flags(session, exit_code);
  if (!created && exit_code == 125) return report_run_error(session, created.error().message, exit_code);
  if (!created) return fail(created.error());
  std::puts(created->id.c_str());
  return 0;
}

Result<int> run_container(Session& session) {
  if (session.args.get_bool("detach") && session.args.has("attach"))
    return report_run_error(session, "conflicting options: cannot specify both --attach and --detach", 125);
  const bool attached = !session.args.get_bool("detach");
  if (attached && session.args.get_bool("tty") && session.args.get_bool("interactive") && !::isatty(0)) {
    print_error("the input device is not a TTY");
    return 1;
  }
  int exit_code = 0;
  const auto created = create_from_flags(session, exit_code);
  if (!created) return report_run_error(session, created.error().message, 125);
  if (!attached) {
    std::puts(created->id.c_str());
    std::fflush(stdout);
    const auto started = session.client.call("POST", container_path(created->id, "/start"));
    return started ? 0
                   : report_run_error(session, started.error().message,
                                      exit_code_for_start_error(started.error().message));
  }
  const auto body_flag = [&](const char* key) { return created->body.at(key).get_bool(); };
  const AttachOptions options{.id = created->id,
                              .attach_stdin = body_flag("AttachStdin"),
                              .attach_stdout = body_flag("AttachStdout"),
                              .attach_stderr = body_flag("AttachStderr"),
                              .has_tty = body_flag("Tty"),
                              .auto_remove = session.args.get_bool("rm"),
                              .start = true};
  if (!options.attach_stdout && !options.attach_stderr) {
    std::puts(created->id.c_str());
    std::fflush(stdout);
  }
  const auto attach_result = attach_and_wait(session, options);
  if (attach_result) return *attach_result;
  const std::string& message = attach_result.error().message;
  if (!message.starts_with("Error response")) {
    print_error(message);
    return attach_result.error().code == Code::kUnavailable ? 125 : 1;
  }
  return report_run_error(session, message, exit_code_for_start_error(message));
}

}  // namespace panal::cli
