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
#include "cli/files/tar.h"
#include "cli/image/transfer.h"
#include "cli/options/platform.h"
#include "client/containers.h"
#include "client/credentials.h"

namespace panal::cli {

namespace {

// 127 and 126 are the shell's codes for a missing and a non-executable command. 125 is any other failure.
int exit_code_for_start_error(const Error& error) {
  if (error.is(client::kCommandNotFound)) return 127;
  return error.is(client::kCommandNotExecutable) ? 126 : 125;
}

// Prints the error with a pointer to --help, and returns `exit_code`. An invalid flag value also prints the
// usage line.
int report_run_error(const Session& session, const Error& error, int exit_code) {
  const std::string text = error.is(kInvalidFlagValue)
                               ? error.message + "\n\n" + usage_line(session.command, session.command_path)
                               : session.program + ": " + error.message;
  print_error(text + "\n\nRun '" + session.command_path + " --help' for more information");
  return exit_code;
}

// Creates the container, pulling its image as --pull specifies, and returns its ID.
Result<std::string> create_with_pull(const Session& session, const JsonObject& body) {
  const std::string& image = session.args.positional[0];
  const std::string pull_policy = session.args.get("pull");
  const std::string platform = resolve_platform(session.args);
  const bool quiet = session.args.get_bool("quiet");
  const auto pull = [&] {
    return pull_image(session.client, session.config, image, platform, /*all_tags=*/false, stderr, quiet);
  };
  const auto create = [&] {
    return session.client.containers().create(body, session.args.get("name"), platform);
  };

  if (pull_policy == "always") TRYV(pull());
  auto created = create();
  const bool lacks_image =
      !created && created.error().code == Code::kNotFound && created.error().is(client::kImageNotFound);
  if (lacks_image && pull_policy == "missing") {
    if (!quiet) report_missing_image(image);
    TRYV(pull());
    created = create();
  }
  if (!created) return fail(created.error());
  for (const std::string& warning : created->warnings) print_error("WARNING: " + warning);
  return created->id;
}

Result<> write_cidfile(const std::string& file, const std::string& id) {
  const Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!fd) return fail(sys_error(errno, "failed to create the container ID file", file));
  return write_all(fd.get(), id);
}

// Copies the user's registry credentials to the path where a client in the container reads them.
Result<> copy_credentials(Session& session, const std::string& id) {
  const std::string config = dump(JsonObject{{"auths", client::load_all_credentials(session.config)}});
  const std::string name =
      std::string(kContainerConfigDir.substr(1)) + "/config.json";  // relative to the root
  TRY(const std::string archive, make_tar({{.name = name, .content = config, .mode = 0600}}));
  return session.client.containers().put_archive(id, archive);
}

// Builds the create request. An error here is a usage error.
Result<JsonObject> prepare_create(const Session& session) {
  TRY(JsonObject body, make_create_body(session));
  // If the file exists, its container may still exist too.
  const std::string cidfile = session.args.get("cidfile");
  if (!cidfile.empty() && exists(cidfile))
    return fail(Code::kInvalid,
                "container ID file found, make sure the other container isn't running or delete " + cidfile);
  return body;
}

// Creates the container, applies --use-api-socket and --cidfile, and returns its ID.
Result<std::string> create_from_body(Session& session, const JsonObject& body) {
  TRY(std::string id, create_with_pull(session, body));
  if (session.args.get_bool("use-api-socket")) TRYV(copy_credentials(session, id));
  if (const std::string cidfile = session.args.get("cidfile"); !cidfile.empty())
    TRYV(write_cidfile(cidfile, id));
  return id;
}

int run_detached(const Session& session, const std::string& id) {
  std::puts(id.c_str());
  std::fflush(stdout);
  const auto started = session.client.containers().start(id);
  if (started) return 0;
  return report_run_error(session, started.error(), exit_code_for_start_error(started.error()));
}

int run_attached(Session& session, const std::string& id, const JsonObject& body) {
  const auto body_flag = [&](const char* key) { return body.at(key).get_bool(); };
  const AttachOptions options{.id = id,
                              .attach_stdin = body_flag("AttachStdin"),
                              .attach_stdout = body_flag("AttachStdout"),
                              .attach_stderr = body_flag("AttachStderr"),
                              .has_tty = body_flag("Tty"),
                              .auto_remove = session.args.get_bool("rm"),
                              .start = true};
  // As in the Docker CLI, the container's ID is printed if none of its output is attached.
  if (!options.attach_stdout && !options.attach_stderr) {
    std::puts(id.c_str());
    std::fflush(stdout);
  }
  const auto exit_code = attach_and_wait(session, options);
  if (exit_code) return *exit_code;
  const Error& error = exit_code.error();
  // An error from the daemon gets the exit codes of a failed start. Of the client's own errors, only a lost
  // connection exits with 125.
  if (client::is_daemon_response(error))
    return report_run_error(session, error, exit_code_for_start_error(error));
  print_error(error.message);
  return error.code == Code::kUnavailable ? 125 : 1;
}

}  // namespace

// Invalid options exit with 125, as in `run`. A failure to create the container is an ordinary error.
Result<int> create_container(Session& session) {
  const auto body = prepare_create(session);
  if (!body) return report_run_error(session, body.error(), 125);
  TRY(const std::string id, create_from_body(session, *body));
  std::puts(id.c_str());
  return 0;
}

Result<int> run_container(Session& session) {
  const Args& args = session.args;
  const bool detach = args.get_bool("detach");
  if (detach && args.has("attach"))
    return report_run_error(
        session, {Code::kInvalid, "conflicting options: cannot specify both --attach and --detach"}, 125);
  if (!detach) TRYV(check_stdin_is_tty(args.get_bool("tty"), args.get_bool("interactive")));

  const auto body = prepare_create(session);
  if (!body) return report_run_error(session, body.error(), 125);
  const auto id = create_from_body(session, *body);
  if (!id) return report_run_error(session, id.error(), 125);
  return detach ? run_detached(session, *id) : run_attached(session, *id, *body);
}

}  // namespace panal::cli
