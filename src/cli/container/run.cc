// run and create. What fails before the program has run ends with 125, 126 or 127.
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

int code_for(const std::string& message) {
  if (message.contains("executable file not found") || message.contains("no such file or directory") ||
      message.contains("system cannot find the file specified"))
    return 127;
  return message.contains("permission denied") || message.contains("is a directory") ? 126 : 125;
}

int refuse(const Session& s, const std::string& message, int code) {
  if (message.starts_with("invalid argument"))  // as of any flag
    complain(message + "\n\n" + usage_line(s.command, s.typed) + "\n\nRun '" + s.typed +
             " --help' for more information");
  else
    complain(s.program + ": " + message + "\n\nRun '" + s.typed + " --help' for more information");
  return code;
}

Result<Json> try_create(Session& s, const JsonObject& body) {
  std::string query = "?";
  if (s.args.has("name")) query += "name=" + url_encode(s.args.get("name")) + "&";
  const std::string platform = platform_of(s.args);
  if (!platform.empty()) query += "platform=" + url_encode(platform) + "&";
  query.pop_back();
  return s.engine.post("/containers/create" + query, body);
}

/// The new container's id; fetches its image if need be.
Result<std::string> create(Session& s, const JsonObject& body) {
  const std::string image = s.args.words[0], pull = s.args.get("pull");
  const auto fetch = [&] {
    return pull_image(s.engine, s.config, image, platform_of(s.args), false, stderr, s.args.on("quiet"));
  };
  if (pull == "always") TRYV(fetch());
  auto made = try_create(s, body);
  const bool lacks_image =
      !made && made.error().code == Code::kNotFound && made.error().message.contains("No such image");
  if (lacks_image && pull == "missing") {
    if (!s.args.on("quiet")) tell_missing(image);
    TRYV(fetch());
    made = try_create(s, body);
  }
  if (!made) return fail(made.error());
  for (const auto& warning : array_at(*made, {"Warnings"})) complain("WARNING: " + str(warning));
  return text_at(*made, {"Id"});
}

Result<> write_id(const std::string& file, const std::string& id) {
  const Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (!fd) return fail(sys_error(errno, "failed to create the container ID file", file));
  return write_all(fd.get(), id);
}

/// What `login` has left here, where the container's own client looks for it.
Result<> hand_over_credentials(Session& s, const std::string& id) {
  const std::string config = dump(JsonObject{{"auths", known_credentials(s.config)}});
  const std::string files = compose::archive_of(
      {{.path = std::string(kConfigInContainer) + "/config.json", .content = config, .mode = 0600}});
  TRYV(s.engine.call("PUT", container_path(id, "/archive?path=/"), files));
  return {};
}

struct Made {
  std::string id;
  JsonObject body;
};

// A file for the id that is there already means that its container may be, too.
Result<Made> make(Session& s, int& code) {
  Made out;
  code = 125;
  TRY(out.body, create_body(s));
  const std::string file = s.args.get("cidfile");
  if (!file.empty() && exists(file))
    return fail(Code::kInvalid,
                "container ID file found, make sure the other container isn't running or delete " + file);
  code = 1;
  TRY(out.id, create(s, out.body));
  if (s.args.on("use-api-socket")) TRYV(hand_over_credentials(s, out.id));
  if (!file.empty()) TRYV(write_id(file, out.id));
  return out;
}

}  // namespace

std::string platform_of(const Args& args) {
  return args.has("platform") ? args.get("platform") : environment("DOCKER_DEFAULT_PLATFORM");
}

Result<int> create_container(Session& s) {
  int code = 0;
  const auto made = make(s, code);
  if (!made && code == 125) return refuse(s, made.error().message, code);
  if (!made) return fail(made.error());
  std::puts(made->id.c_str());
  return 0;
}

Result<int> run_container(Session& s) {
  if (s.args.on("detach") && s.args.has("attach"))
    return refuse(s, "conflicting options: cannot specify both --attach and --detach", 125);
  const bool attached = !s.args.on("detach");
  if (attached && s.args.on("tty") && s.args.on("interactive") && !::isatty(0)) {
    complain("the input device is not a TTY");
    return 1;
  }
  int code = 0;
  const auto made = make(s, code);
  if (!made) return refuse(s, made.error().message, 125);
  if (!attached) {
    std::puts(made->id.c_str());
    std::fflush(stdout);
    const auto started = s.engine.call("POST", container_path(made->id, "/start"));
    return started ? 0 : refuse(s, started.error().message, code_for(started.error().message));
  }
  const auto is = [&](const char* key) { return made->body.at(key).get_bool(); };
  const TalkWish wish{.id = made->id,
                      .input = is("AttachStdin"),
                      .output = is("AttachStdout"),
                      .errors = is("AttachStderr"),
                      .terminal = is("Tty"),
                      .removed = s.args.on("rm"),
                      .starts = true};
  if (!wish.output && !wish.errors) {
    std::puts(made->id.c_str());
    std::fflush(stdout);
  }
  const auto ended = talk_to_container(s, wish);
  if (ended) return *ended;
  const std::string& why = ended.error().message;
  if (!why.starts_with("Error response")) {
    complain(why);
    return ended.error().code == Code::kUnavailable ? 125 : 1;
  }
  return refuse(s, why, code_for(why));
}

}  // namespace panal::cli
