#include "cli/build/build.h"

#include <unistd.h>

#include <cstdio>

#include "base/fd.h"
#include "base/json_indent.h"
#include "base/text.h"
#include "cli/build/progress/subrequest.h"
#include "cli/build/session/content_store.h"
#include "cli/build/solve.h"
#include "cli/files/user_files.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

// Returns the content of --metadata-file.
std::string format_metadata(const BuildResult& build_result) {
  JsonObject out{{"buildx.build.ref", "default/default/" + build_result.ref}};
  for (const auto& [name, value] : build_result.exported) {
    // The builder sends a descriptor as base64-encoded JSON. The file contains it as an object.
    const auto decoded = name.ends_with(".descriptor") ? base64_decode(value) : std::nullopt;
    const auto json = decoded ? parse_json(*decoded) : Result<Json>(Json(value));
    out[name] = json ? *json : Json(value);
  }
  return format_json_indented(out, "  ");
}

// Returns the image ID (the config digest), or else the manifest digest, or "" if no image was exported.
std::string find_image_digest(const BuildResult& build_result) {
  for (const char* name : {"containerimage.config.digest", "containerimage.digest"})
    if (const auto found = build_result.exported.find(name); found != build_result.exported.end())
      return found->second;
  return "";
}

// Prints why the build failed and returns the exit code: 130 (128 + SIGINT) if it was cancelled, or else 1.
int report_failure(const Trace& trace, const BuildResult& build_result, bool full_log) {
  print_failed_step(trace, full_log);
  const SourceLocation& location = build_result.location;
  if (location.first_line > 0)
    std::fputs(escape_control_characters(format_source_excerpt(location.file, location.content,
                                                               location.first_line, location.last_line))
                   .c_str(),
               stderr);
  print_error("ERROR: failed to build: failed to solve: " + build_result.error);
  return build_result.cancelled ? 130 : 1;
}

// Names the image in the index.json of an `--output type=oci,tar=false` directory, because the builder writes
// only the blobs. It does nothing if the build has no such output.
Result<> tag_oci_layout(const BuildRequest& request, const BuildResult& build_result) {
  const auto directory = request.resources.content_stores.find("export");
  const auto descriptor = build_result.exported.find("containerimage.descriptor");
  if (directory == request.resources.content_stores.end() || descriptor == build_result.exported.end())
    return {};
  // The layout stores only the tag of each name. An image without a name gets the tag "latest".
  const auto names = build_result.exported.find("image.name");
  for (const auto& name : split(names == build_result.exported.end() ? ":latest" : names->second, ','))
    TRYV(ContentStore(directory->second)
             .tag(base64_decode(descriptor->second).value_or(""), name.substr(name.rfind(':') + 1)));
  return {};
}

// Runs the build over `connection`, shows its progress, and then writes the outputs that are the client's
// job: the tags of local exports, --iidfile and --metadata-file. Returns the exit code.
Result<int> build_with_buildkit(Session& session, client::HijackedConnection connection) {
  if (session.args.get_bool("squash"))
    print_error(
        "WARNING: --squash has no effect with BuildKit: use a multi-stage Dockerfile, or DOCKER_BUILDKIT=0");
  auto request = make_build_request(session);
  if (!request) return fail(request.error().code, "ERROR: failed to build: " + request.error().message);
  const bool quiet = session.args.get_bool("quiet");
  std::string progress_mode = session.args.get("progress");
  if (!session.args.has("progress") && !client::get_env("BUILDKIT_PROGRESS").empty())
    progress_mode = client::get_env("BUILDKIT_PROGRESS");
  if (quiet && session.args.has("progress") && progress_mode != "quiet" && progress_mode != "auto")
    return fail(Code::kInvalid, "ERROR: progress=" + progress_mode + " and quiet cannot be used together");
  if (quiet) progress_mode = "quiet";
  Trace trace;
  TRY(const auto display, make_display(progress_mode, trace));
  TRY(const BuildResult build_result,
      run_build(session.client, std::move(connection), *request, trace, *display));
  // The plain display has already printed the whole log of the failed step, so only its end is repeated.
  if (build_result.failed)
    return report_failure(trace, build_result, /*full_log=*/progress_mode != "plain" && ::isatty(2));
  // The builder has written only the blobs of a local cache export. The client tags its manifest.
  if (const auto cache = build_result.exported.find("cache.manifest"); cache != build_result.exported.end())
    for (const auto& [dir, tag] : request->cache_tags) TRYV(ContentStore(dir).tag(cache->second, tag));
  TRYV(tag_oci_layout(*request, build_result));
  // A subrequest, such as --check, builds no image and only prints its result.
  if (request->is_subrequest())
    return print_subrequest_result(build_result.frontend_metadata, request->dockerfile);
  if (progress_mode != "quiet" && progress_mode != "rawjson")
    print_warnings(trace, session.args.get_bool("debug"));
  const std::string image = find_image_digest(build_result);
  if (quiet) std::puts(image.c_str());
  if (session.args.has("iidfile")) TRYV(write_file(session.args.get("iidfile"), image, 0644));
  const auto write_metadata = [&build_result](int fd) {
    return write_all(fd, format_metadata(build_result));
  };
  if (session.args.has("metadata-file"))
    TRYV(write_output_file(session.args.get("metadata-file"), 0644, write_metadata));
  return 0;
}

}  // namespace

// Like the Docker CLI, the client selects the classic builder if DOCKER_BUILDKIT is false.
Result<int> build_image(Session& session) {
  const std::string buildkit_setting = client::get_env("DOCKER_BUILDKIT");
  const std::string classic_flag = find_classic_only_flag(session.args),
                    buildkit_flag = find_buildkit_only_flag(session.args);
  const auto reject = [&](const std::string& reason) {
    return fail(Code::kInvalid, "--" + buildkit_flag + " requires BuildKit, but " + reason);
  };
  if (!classic_flag.empty() || parse_bool(buildkit_setting) == false) {
    if (buildkit_flag.empty()) return build_classic(session);
    return reject(classic_flag.empty() ? "DOCKER_BUILDKIT=" + buildkit_setting +
                                             " selects the classic builder; unset the variable"
                                       : "--" + classic_flag + " requires the classic builder");
  }
  // kUnsupported means that the daemon has no BuildKit, so the client falls back to the classic builder.
  auto connection = connect_builder(session.client);
  if (connection) return build_with_buildkit(session, std::move(*connection));
  if (connection.error().code != Code::kUnsupported) return fail(connection.error());
  return buildkit_flag.empty() ? build_classic(session) : reject("the daemon has only the classic builder");
}

}  // namespace panal::cli
