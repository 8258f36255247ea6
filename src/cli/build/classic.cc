// build, by the classic route: the folder goes to the engine as a tar archive, without what .dockerignore
// names.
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
#include "cli/container/attach.h"
#include "cli/container/create_request.h"
#include "cli/files/pipe_worker.h"
#include "cli/files/tar.h"
#include "cli/format/json_progress.h"
#include "cli/format/values.h"
#include "cli/options/key_values.h"
#include "cli/options/resources.h"
#include "client/credentials.h"
#include "dockerfile/ignore.h"

namespace panal::cli {

namespace {

std::string map_part(const char* name, const JsonObject& values) {
  return values.empty() ? "" : "&" + std::string(name) + "=" + url_encode(dump(values));
}

Result<std::string> build_query(const Session& s, const std::string& dockerfile) {
  const Args& args = s.args;
  std::string out = "/build?version=1&dockerfile=" + url_encode(dockerfile);
  for (const auto& [flag, name] : {std::pair{"cgroup-parent", "cgroupparent"},
                                   {"cpu-period", "cpuperiod"},
                                   {"cpu-quota", "cpuquota"},
                                   {"cpu-shares", "cpushares"},
                                   {"cpuset-cpus", "cpusetcpus"},
                                   {"cpuset-mems", "cpusetmems"},
                                   {"network", "networkmode"},
                                   {"target", "target"}})
    if (args.has(flag)) out += "&" + std::string(name) + "=" + url_encode(args.get(flag));
  for (const auto& [flag, name] :
       {std::pair{"memory", "memory"}, {"memory-swap", "memswap"}, {"shm-size", "shmsize"}})
    if (args.has(flag)) out += "&" + std::string(name) + "=" + std::to_string(bytes_of(args.get(flag)));
  for (const auto& [flag, name] : {std::pair{"force-rm", "forcerm"},
                                   {"no-cache", "nocache"},
                                   {"pull", "pull"},
                                   {"quiet", "q"},
                                   {"squash", "squash"}})
    if (args.on(flag)) out += "&" + std::string(name) + "=1";
  if (!args.on("rm")) out += "&rm=0";
  if (const std::string platform = platform_of(args); !platform.empty())
    out += "&platform=" + url_encode(platform);
  for (const auto& tag : args.all("tag")) out += "&t=" + url_encode(tag);
  for (const auto& host : args.all("add-host")) out += "&extrahosts=" + url_encode(host);
  JsonObject values;
  for (const auto& [name, value] : proxy_variables(s.config, s.engine.address().host)) values[name] = value;
  for (const auto& text : args.all("build-arg")) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (equals != text.npos)
      values[name] = text.substr(equals + 1);
    else if (::getenv(name.c_str()))
      values[name] = environment(name.c_str());
    else
      values[name] = nullptr;
  }
  TRY(const JsonObject labels, pairs(args, "label"));
  out += map_part("buildargs", values) + map_part("labels", labels);
  if (args.has("cache-from"))
    out += "&cachefrom=" + url_encode(dump(texts(split(join(args.all("cache-from"), ","), ','))));
  JsonArray limits;
  for (const auto& text : args.all("ulimit")) {
    TRY(Json limit, parse_ulimit(text));
    limits.push_back(std::move(limit));
  }
  if (!limits.empty()) out += "&ulimits=" + url_encode(dump(limits));
  return out;
}

struct Context {
  PackWish wish;
  std::string dockerfile;  // its name inside
  std::optional<PathPatterns> ignored;
  std::string scratch;  // a file to remove afterwards
};

/// What stdin has, after what is read of it already, in a file.
Result<std::string> keep_input(const std::string& begin = {}) {
  TRY(const std::string rest, read_all(0, 64 << 20));
  const std::string text = begin + rest;
  std::string file = std::filesystem::temp_directory_path().string() + "/panal-dockerfile-XXXXXX";
  const Fd fd(::mkstemp(file.data()));
  if (!fd) return fail(sys_error(errno, "mkstemp", file));
  TRYV(write_all(fd.get(), text));
  return file;
}

// A Dockerfile from elsewhere is sent along under a name that no other file has.
Result<Context> folder_context(const Session& s, const std::string& folder) {
  Context out;
  std::error_code none;
  const std::filesystem::path root = std::filesystem::canonical(folder, none);
  if (none || !std::filesystem::is_directory(root))
    return fail(Code::kInvalid, "unable to prepare context: path \"" + folder + "\" not found");
  out.wish = {.path = root.string(), .name = "", .follow_top = true, .keeps_owner = false};
  std::string file = s.args.get("file");
  if (file == "-") {
    TRY(file, keep_input());
    out.scratch = file;
  }
  const std::filesystem::path path =
      file.empty() ? root / "Dockerfile" : std::filesystem::canonical(file, none);
  if (none || !std::filesystem::exists(path))
    return fail(Code::kInvalid,
                "unable to prepare context: unable to evaluate symlinks in Dockerfile path: lstat " +
                    (file.empty() ? path.string() : std::filesystem::absolute(file).string()) +
                    ": no such file or directory");
  out.dockerfile = path.lexically_relative(root).string();
  if (out.dockerfile.starts_with("..")) {
    std::string name(10, '\0');
    CHECK(::getrandom(name.data(), name.size(), 0) == static_cast<ssize_t>(name.size()));
    out.dockerfile =
        ".dockerfile." + hex(name);  // engines know this form, and call it Dockerfile in messages
    out.wish.more_path = path.string();
    out.wish.more_name = out.dockerfile;
  }
  for (const std::string& ignore : {path.string() + ".dockerignore", (root / ".dockerignore").string()}) {
    if (!exists(ignore)) continue;
    TRY(const std::string text, read_file(ignore));
    TRY(out.ignored, PathPatterns::parse(text));
    break;
  }
  return out;
}

/// What comes from stdin is an archive, or a Dockerfile alone.
Result<int> send(Session& s, const std::string& query, int from, Progress& progress) {
  Headers headers = auth_for_build(s.config);
  headers.emplace_back("Content-Type", "application/x-tar");
  TRYV(s.engine.upload(
      "POST", query, from, [&](std::string_view data) { return progress.take(data); }, headers));
  if (const auto done = progress.result(); !done) {
    complain(done.error().message);
    return progress.code();
  }
  return 0;
}

Result<int> send_folder(Session& s, Context& context, Progress& progress) {
  TRY(const std::string query, build_query(s, context.dockerfile));
  if (context.ignored) {
    context.wish.leaves_out = [&](const std::string& path, bool) {
      return path != context.dockerfile && path != ".dockerignore" && context.ignored->match(path);
    };
    context.wish.looks_into = [&](const std::string& path) {
      return context.ignored->may_except_below(path) || context.dockerfile.starts_with(path + "/");
    };
  }
  int64_t bytes = 0;
  PipeWork work(PipeWork::Side::kWrites, [&](int fd) {
    auto done = pack(context.wish, fd);
    if (done) bytes = *done;
    return done;
  });
  const auto sent = send(s, query, work.fd(), progress);
  const auto packed = work.result();
  if (!context.scratch.empty()) ::unlink(context.scratch.c_str());
  if (!packed && !packed.error().message.contains("Broken pipe")) return fail(packed.error());
  return sent;
}

Result<int> send_input(Session& s, Progress& progress) {
  const std::string begin = read_begin(512);
  if (!is_archive(begin)) {
    Context context;
    TRY(context.scratch, keep_input(begin));
    context.wish = {.path = context.scratch, .name = "Dockerfile", .keeps_owner = false};
    context.dockerfile = "Dockerfile";
    return send_folder(s, context, progress);
  }
  TRY(const std::string query, build_query(s, s.args.has("file") ? s.args.get("file") : "Dockerfile"));
  PipeWork work(PipeWork::Side::kWrites, [&](int fd) -> Result<int64_t> {
    TRYV(write_all(fd, begin));
    std::string data(1 << 18, '\0');
    for (ssize_t n; (n = ::read(0, data.data(), data.size())) > 0;)
      TRYV(write_all(fd, {data.data(), static_cast<size_t>(n)}));
    return 0;
  });
  return send(s, query, work.fd(), progress);
}

}  // namespace

Result<int> build_classic(Session& s) {
  const std::string place = s.args.words[0], how = s.args.get("progress");
  if (how != "auto" && how != "plain")
    return fail(Code::kUnsupported,
                "--progress " + how + " is not supported by the classic builder; use auto or plain");
  const bool quiet = s.args.on("quiet");
  std::string id;
  Progress progress(stdout, quiet);
  progress.on_aux = [&](const Json& aux) { id = text_at(aux, {"ID"}); };
  Result<int> done = 0;
  if (place == "-") {
    done = send_input(s, progress);
  } else if (is_address(place)) {
    TRY(const std::string query, build_query(s, s.args.has("file") ? s.args.get("file") : "Dockerfile"));
    const Fd nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    done = send(s, query + "&remote=" + url_encode(place), nothing.get(), progress);
  } else {
    TRY(Context context, folder_context(s, place));
    done = send_folder(s, context, progress);
  }
  if (!done || *done != 0) return done;
  if (quiet) std::puts(id.c_str());
  if (s.args.has("iidfile")) TRYV(write_file(s.args.get("iidfile"), id, 0644));
  return 0;
}

}  // namespace panal::cli
