// The endpoints for a container's files: archive (docker cp), export, and changes (docker diff).
#include "api/api.h"
#include "api/body.h"
#include "base/text.h"
#include "recovery/node/standalone.h"

namespace panal {

static constexpr const char* kStatHeader = "X-Docker-Container-Path-Stat";

static Result<std::string> path_param(const Call& call) {
  std::string path = call.request().param("path");
  if (path.empty()) return fail(Code::kInvalid, "bad parameter: path cannot be empty");
  if (path.find('\0') != std::string::npos)
    return fail(Code::kInvalid, "bad parameter: path contains a NUL byte");
  return path;
}

static Error describe_missing_file(Error error, const Call& call) {
  if (error.code == Code::kNotFound)
    error.message = "Could not find the file " + call.request().param("path") + " in container " + call.arg();
  return error;
}

// Handles HEAD /containers/{id}/archive, which returns the path's metadata in a header.
static Task<Result<>> handle_stat_archive(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string path, path_param(call));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  auto found = co_await deps.containers.files().stat(live, path);
  if (!found) co_return fail(describe_missing_file(found.error(), call));
  call.http.add_header(kStatHeader, base64_encode(*found));
  co_return co_await call.reply(200);
}

// Handles GET /containers/{id}/archive, which returns the path as a tar. The response starts only once
// `begin` has the path's metadata for the header.
static Task<Result<>> handle_get_archive(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string path, path_param(call));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const auto begin = [&call](std::string stat) {
    call.http.add_header(kStatHeader, base64_encode(stat));
    return call.http.begin_chunked(200, "application/x-tar");
  };
  const Sink sink = [&call](std::string_view data) { return call.http.write(data); };
  auto sent = co_await deps.containers.files().read_archive(live, path, begin, sink);
  if (!sent) co_return fail(describe_missing_file(sent.error(), call));
  co_return co_await call.http.end_chunked();
}

// Handles PUT /containers/{id}/archive, which extracts the tar in the request body into the path.
static Task<Result<>> handle_put_archive(ApiDeps& deps, Call& call) {
  CO_TRY(const std::string path, path_param(call));
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const auto owner = call.request().flag("copyUIDGID") ? ContainerFiles::Owner::kContainerUser
                                                       : ContainerFiles::Owner::kFromArchive;
  auto result = co_await deps.containers.files().extract_archive(
      live, path, call.request().flag("noOverwriteDirNonDir"), owner, call.body_source());
  if (!result) co_return fail(describe_missing_file(result.error(), call));
  CO_TRYV(note_copied_files(deps.containers, live->record, path));
  co_return co_await call.reply(200);
}

static Task<Result<>> handle_export(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const Sink sink = response_sink(call.http, "application/octet-stream");
  // A conflict means that the container is dead or being removed, and its message already names the
  // container.
  if (auto sent = co_await deps.containers.files().export_rootfs(live, sink); !sent)
    co_return sent.error().code == Code::kConflict
        ? sent
        : fail(wrap("Error exporting container " + call.arg(), sent.error()));
  co_return co_await call.http.end_chunked();
}

static Task<Result<>> handle_diff(ApiDeps& deps, Call& call) {
  CO_TRY(const LivePtr live, deps.containers.find(call.arg()));
  const Sink sink = response_sink(call.http, "application/json");
  CO_TRYV(co_await deps.containers.files().list_changes(live, sink));
  co_return co_await call.http.end_chunked();
}

void add_file_routes(Api& api) {
  api.route("HEAD", "/containers/{}/archive", {Access::kControl, Subject::kContainer}, handle_stat_archive,
            RouteScope::kSwarmTasks);
  api.route("GET", "/containers/{}/archive", {Access::kControl, Subject::kContainer}, handle_get_archive,
            RouteScope::kSwarmTasks);
  api.route("PUT", "/containers/{}/archive", {Access::kControl, Subject::kContainer}, handle_put_archive,
            RouteScope::kSwarmTasks);
  api.route("GET", "/containers/{}/export", {Access::kControl, Subject::kContainer}, handle_export,
            RouteScope::kSwarmTasks);
  api.route("GET", "/containers/{}/changes", {Access::kControl, Subject::kContainer}, handle_diff,
            RouteScope::kSwarmTasks);
}

}  // namespace panal
