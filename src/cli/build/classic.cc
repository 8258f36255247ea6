// Builds with the classic builder. The client uploads the build context as a tar archive, without the files
// that .dockerignore excludes.
#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <optional>

#include "base/check.h"
#include "base/fd.h"
#include "base/path.h"
#include "cli/build/build.h"
#include "cli/build/request/build_request.h"
#include "cli/files/tar.h"
#include "cli/format/json_progress.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/options/platform.h"
#include "cli/options/runtime.h"
#include "client/credentials.h"
#include "client/pipe_worker.h"
#include "dockerfile/ignore.h"
#include "model/container_json.h"

namespace panal::cli {

namespace {

// Returns the proxy variables of config.json and the --build-arg values. An argument without a value takes it
// from the environment. If the variable is unset, null selects the Dockerfile's default.
JsonObject collect_build_args(const Session& session) {
  JsonObject values;
  for (const auto& [name, value] : client::proxy_variables(session.config, session.client.address().host))
    values[name] = value;
  for (const auto& text : session.args.get_list("build-arg")) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (equals != text.npos)
      values[name] = text.substr(equals + 1);
    else if (const char* value = std::getenv(name.c_str()))
      values[name] = value;
    else
      values[name] = nullptr;
  }
  return values;
}

// Adds the flags that map directly to a query parameter.
void add_simple_flags(const Args& args, client::Query& query) {
  for (const auto& [flag, name] : {std::pair{"cgroup-parent", "cgroupparent"},
                                   {"cpu-period", "cpuperiod"},
                                   {"cpu-quota", "cpuquota"},
                                   {"cpu-shares", "cpushares"},
                                   {"cpuset-cpus", "cpusetcpus"},
                                   {"cpuset-mems", "cpusetmems"},
                                   {"network", "networkmode"},
                                   {"target", "target"}})
    if (args.has(flag)) query.add(name, args.get(flag));
  for (const auto& [flag, name] :
       {std::pair{"memory", "memory"}, {"memory-swap", "memswap"}, {"shm-size", "shmsize"}})
    if (args.has(flag)) query.add(name, std::to_string(flag_bytes(args.get(flag))));
  for (const auto& [flag, name] : {std::pair{"force-rm", "forcerm"},
                                   {"no-cache", "nocache"},
                                   {"pull", "pull"},
                                   {"quiet", "q"},
                                   {"squash", "squash"}})
    query.add_flag(name, args.get_bool(flag));
  // The API removes intermediate containers by default, so only false is sent.
  if (!args.get_bool("rm")) query.add_bool("rm", false);
  query.add_if_set("platform", resolve_platform(args));
  query.add_each("t", args.get_list("tag")).add_each("extrahosts", args.get_list("add-host"));
}

// Returns the target of the POST /build request.
Result<std::string> build_query(const Session& session, const std::string& dockerfile) {
  const Args& args = session.args;
  client::Query query("/build");
  // Builder version 1 is the classic builder.
  query.add("version", "1").add("dockerfile", dockerfile);
  add_simple_flags(args, query);
  if (const JsonObject build_args = collect_build_args(session); !build_args.empty())
    query.add("buildargs", dump(build_args));
  TRY(const JsonObject labels, collect_key_values(args, "label"));
  if (!labels.empty()) query.add("labels", dump(labels));
  if (args.has("cache-from"))
    query.add("cachefrom", dump(to_json_array(split(join(args.get_list("cache-from"), ","), ','))));
  JsonArray ulimits;
  for (const auto& text : args.get_list("ulimit")) {
    TRY(const Ulimit ulimit, parse_ulimit(text));
    ulimits.push_back(to_json(ulimit));
  }
  if (!ulimits.empty()) query.add("ulimits", dump(ulimits));
  return query.target();
}

struct BuildContext {
  TarOptions tar_options;
  std::string dockerfile;  // its path in the archive
  std::optional<PathPatterns> ignore_patterns;
  std::string temp_file;  // removed after the upload
};

// Writes `prefix` and the rest of stdin to a temporary file, and returns its path.
Result<std::string> save_stdin(const std::string& prefix = {}) {
  TRY(const std::string rest, read_all(0, 64 << 20));
  const std::string text = prefix + rest;
  std::string file = std::filesystem::temp_directory_path().string() + "/panal-dockerfile-XXXXXX";
  const Fd fd(::mkstemp(file.data()));
  if (!fd) return fail(sys_error(errno, "mkstemp", file));
  TRYV(write_all(fd.get(), text));
  return file;
}

// Finds the Dockerfile and the ignore patterns of a local context directory. A Dockerfile outside that
// directory is added to the archive under a random name.
Result<BuildContext> prepare_directory_context(const Session& session, const std::string& dir) {
  BuildContext out;
  std::error_code error;
  const std::filesystem::path root = std::filesystem::canonical(dir, error);
  if (error || !std::filesystem::is_directory(root))
    return fail(Code::kInvalid, "unable to prepare context: path \"" + dir + "\" not found");
  out.tar_options = {.path = root.string(), .name = "", .follow_root_symlink = true, .preserve_owner = false};
  std::string file = session.args.get("file");
  if (file == "-") {
    TRY(file, save_stdin());
    out.temp_file = file;
  }
  const std::filesystem::path path =
      file.empty() ? root / "Dockerfile" : std::filesystem::canonical(file, error);
  if (error || !std::filesystem::exists(path))
    return fail(Code::kInvalid,
                "unable to prepare context: unable to evaluate symlinks in Dockerfile path: lstat " +
                    (file.empty() ? path.string() : std::filesystem::absolute(file).string()) +
                    ": no such file or directory");
  out.dockerfile = path.lexically_relative(root).string();
  if (out.dockerfile.starts_with("..")) {
    std::string name(10, '\0');
    CHECK(::getrandom(name.data(), name.size(), 0) == static_cast<ssize_t>(name.size()));
    out.dockerfile = ".dockerfile." + hex(name);  // The daemon reports a name of this form as "Dockerfile".
    out.tar_options.extra_path = path.string();
    out.tar_options.extra_name = out.dockerfile;
  }
  // An ignore file that is named after the Dockerfile takes precedence over the context's .dockerignore.
  for (const std::string& ignore_file :
       {path.string() + ".dockerignore", (root / ".dockerignore").string()}) {
    if (!exists(ignore_file)) continue;
    TRY(const std::string text, read_file(ignore_file));
    TRY(out.ignore_patterns, PathPatterns::parse(text));
    break;
  }
  return out;
}

// Uploads the archive, prints the build output and returns the exit code.
Result<int> upload_context(Session& session, const std::string& query, int archive_fd,
                           JsonProgressPrinter& progress) {
  client::Headers headers = client::auth_header_for_build(session.config);
  headers.emplace_back("Content-Type", "application/x-tar");
  TRYV(session.client.upload("POST", query, archive_fd, progress.sink(), headers));
  if (const auto result = progress.result(); !result) {
    print_error(result.error().message);
    return progress.exit_code();
  }
  return 0;
}

// Archives the context and uploads it at the same time, prints the build output and returns the exit code.
Result<int> upload_directory(Session& session, BuildContext& context, JsonProgressPrinter& progress) {
  TRY(const std::string query, build_query(session, context.dockerfile));
  if (context.ignore_patterns) {
    // The daemon needs the Dockerfile and .dockerignore even if a pattern excludes them.
    context.tar_options.is_excluded = [&](const std::string& path, bool) {
      return path != context.dockerfile && path != ".dockerignore" && context.ignore_patterns->matches(path);
    };
    context.tar_options.should_descend = [&](const std::string& path) {
      return context.ignore_patterns->may_include_descendant(path) ||
             context.dockerfile.starts_with(path + "/");
    };
  }
  int64_t bytes = 0;
  client::PipeWorker worker(client::PipeWorker::Direction::kWorkerWrites, [&](int fd) {
    auto result = write_tar(context.tar_options, fd);
    if (result) bytes = *result;
    return result;
  });
  const auto upload_result = upload_context(session, query, worker.fd(), progress);
  const auto tar_result = worker.finish();
  if (!context.temp_file.empty()) ::unlink(context.temp_file.c_str());
  // If the upload ended early, its result explains why.
  if (!tar_result && !tar_result.error().is(kArchiveReaderClosed)) return fail(tar_result.error());
  return upload_result;
}

// Stdin contains either a tar archive of the context or a Dockerfile without a context.
Result<int> upload_stdin(Session& session, JsonProgressPrinter& progress) {
  // One tar block of 512 bytes is enough to recognize an archive.
  const std::string prefix = read_stdin_prefix(512);
  if (!is_archive(prefix)) {
    BuildContext context;
    TRY(context.temp_file, save_stdin(prefix));
    context.tar_options = {.path = context.temp_file, .name = "Dockerfile", .preserve_owner = false};
    context.dockerfile = "Dockerfile";
    return upload_directory(session, context, progress);
  }
  TRY(const std::string query,
      build_query(session, session.args.has("file") ? session.args.get("file") : "Dockerfile"));
  // The worker puts the block that was already read in front of the rest of stdin.
  client::PipeWorker worker(client::PipeWorker::Direction::kWorkerWrites, [&](int fd) -> Result<int64_t> {
    TRYV(write_all(fd, prefix));
    std::string data(1 << 18, '\0');
    for (ssize_t n; (n = ::read(0, data.data(), data.size())) > 0;)
      TRYV(write_all(fd, {data.data(), static_cast<size_t>(n)}));
    return 0;
  });
  return upload_context(session, query, worker.fd(), progress);
}

}  // namespace

Result<int> build_classic(Session& session) {
  const std::string context_path = session.args.positional[0], progress_mode = session.args.get("progress");
  if (progress_mode != "auto" && progress_mode != "plain")
    return fail(Code::kUnsupported, "--progress " + progress_mode +
                                        " is not supported by the classic builder; use auto or plain");
  const bool quiet = session.args.get_bool("quiet");
  std::string id;
  JsonProgressPrinter progress(stdout, quiet);
  // The daemon reports the image ID in an "aux" message.
  progress.on_aux = [&](const Json& aux) { id = string_at(aux, {"ID"}); };
  Result<int> result = 0;
  if (context_path == "-") {
    result = upload_stdin(session, progress);
  } else if (is_remote_context(context_path)) {
    TRY(const std::string query,
        build_query(session, session.args.has("file") ? session.args.get("file") : "Dockerfile"));
    // The daemon fetches a remote context itself, so the request has an empty body.
    const Fd empty_input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    result =
        upload_context(session, query + "&remote=" + url_encode(context_path), empty_input.get(), progress);
  } else {
    TRY(BuildContext context, prepare_directory_context(session, context_path));
    result = upload_directory(session, context, progress);
  }
  if (!result || *result != 0) return result;
  if (quiet) std::puts(id.c_str());
  if (session.args.has("iidfile")) TRYV(write_file(session.args.get("iidfile"), id, 0644));
  return 0;
}

}  // namespace panal::cli
