#include "api/images/buildkit_builds.h"

#include "base/json.h"
#include "base/text.h"
#include "builder/classic_progress.h"
#include "image/progress.h"
#include "image/reference.h"

namespace panal {

namespace {

constexpr Duration kUploadTimeout = 5s;  // How long a build and its context upload wait for each other.
constexpr std::string_view kUploadPrefix = "upload-request:";
// How much progress a quiet build buffers. The client receives it only if the build fails.
constexpr size_t kMaxQuietBytes = 16 << 20;

struct Output {
  std::string type;
  std::map<std::string, std::string> attributes;
};
template <class A>
void fields(A& a, Output& output) {
  a.opt("Type", output.type);
  a.opt("Attrs", output.attributes);
}

// Converts ?outputs= and the tags to the exporter of the solve request.
Result<> add_exporter(const HttpRequest& request, const std::vector<std::string>& tags,
                      buildkit::SolveRequest& out) {
  std::vector<Output> outputs;
  if (const std::string text = request.param("outputs"); !text.empty() && text != "null") {
    auto parsed = decode_json<std::vector<Output>>(text);
    if (!parsed) return fail(Code::kInvalid, "invalid outputs specified: " + parsed.error().message);
    outputs = std::move(*parsed);
  }
  if (outputs.size() > 1) return fail(Code::kInvalid, "multiple outputs not supported");
  for (const auto& tag : tags) TRYV(parse_tagged_reference(tag));

  // The "moby" exporter stores the image in this engine. "cacheonly" requests no export at all.
  Output output = outputs.empty() ? Output{"moby", {}} : outputs[0];
  if (output.type == "cacheonly") return {};
  if ((output.type == "moby" || output.type == "image") && !tags.empty())
    output.attributes["name"] = join(tags, ",");
  buildkit::Typed& exporter = *out.add_exporters();
  exporter.set_type(output.type);
  exporter.mutable_attributes()->insert(output.attributes.begin(), output.attributes.end());
  return {};
}

// Adds the options that the linter and the build history read. The others stay in the BuildRequest.
void add_options(const BuildRequest& request, buildkit::SolveRequest& out) {
  auto& options = *out.mutable_attributes();
  // `remote` is a URL, or says how the context arrives: in this request (""), in a separate request
  // ("upload-request"), or through the BuildKit session ("client-session").
  const bool has_body = request.remote.empty() || request.remote == "upload-request";
  if (request.remote != "client-session")
    options["context"] = has_body ? "http://buildkit-session/body" : request.remote;
  // dockerd also treats "." as the default Dockerfile.
  options["filename"] = request.dockerfile == "." ? "Dockerfile" : request.dockerfile;
  if (!request.target.empty()) options["target"] = request.target;
  if (!request.cache_from.empty()) options["cache-from"] = join(request.cache_from, ",");
  for (const auto& [name, value] : request.args)
    if (value) options["build-arg:" + name] = *value;
}

// Formats a progress line that carries structured data ("aux") of the kind `id` instead of text.
std::string aux_line(const char* id, Json value) {
  return dump(JsonObject{{"id", id}, {"aux", std::move(value)}}) + "\r\n";
}

}  // namespace

std::shared_ptr<BuildKitBuilds::Job> BuildKitBuilds::find_or_create_job(const Call& call,
                                                                        const std::string& id) {
  const std::pair key(call.user_name(), id);
  std::erase_if(jobs_, [](const auto& entry) { return entry.second.expired(); });
  if (const auto it = jobs_.find(key); it != jobs_.end()) return it->second.lock();
  const auto job = std::make_shared<Job>();
  if (!id.empty()) jobs_[key] = job;
  return job;
}

void BuildKitBuilds::cancel(const Call& call, const std::string& id) {
  if (const auto solve = find_or_create_job(call, id)->solve) solve->cancel();
}

Task<Result<>> BuildKitBuilds::offer_upload(Call& call, std::string id) {
  const auto job = find_or_create_job(call, id);
  if (job->upload) co_return fail(Code::kConflict, "the context of this build is already being uploaded");
  job->upload = call.body_source();
  job->changed.notify(deps_.loop);
  if (!job->upload_taken) (void)co_await job->changed.wait(deps_.loop, kUploadTimeout);
  if (!job->upload_taken) {
    job->upload = nullptr;
    co_return fail(Code::kTimeout, "no build has requested this context");
  }
  // The build reads this request's body through `job->upload`, so the request must stay open until then.
  while (!job->upload_done) (void)co_await job->changed.wait(deps_.loop);
  co_return co_await call.reply(200);
}

Task<Result<Source>> BuildKitBuilds::wait_for_upload(Job& job) {
  if (!job.upload) (void)co_await job.changed.wait(deps_.loop, kUploadTimeout);
  if (!job.upload || job.upload_taken) co_return fail(Code::kTimeout, "the build context was not uploaded");
  job.upload_taken = true;
  job.changed.notify(deps_.loop);
  co_return job.upload;
}

Task<Result<>> BuildKitBuilds::build(Call& call, BuildRequest request) {
  const HttpRequest& http_request = call.request();
  const std::string id = http_request.param("buildid");
  // A build ID with this prefix marks the request that only uploads the context of another request's build.
  if (id.starts_with(kUploadPrefix)) co_return co_await offer_upload(call, id.substr(kUploadPrefix.size()));

  buildkit::SolveRequest solve_request;
  solve_request.set_ref(hex(deps_.entropy.bytes(12)));
  solve_request.set_frontend("dockerfile.v0");
  solve_request.set_session(http_request.param("session"));
  CO_TRYV(add_exporter(http_request, request.tags, solve_request));
  add_options(request, solve_request);
  CO_TRY(const BuildKitServer::SolvePtr solve,
         deps_.buildkit.register_solve(std::move(solve_request), request.policy));
  const auto job = find_or_create_job(call, id);
  job->solve = solve;

  if (request.remote.empty()) {
    solve->body = call.body_source();
  } else if (request.remote == "upload-request") {
    // The first read waits for the separate request that uploads the context.
    solve->body = [this, job = job.get(),
                   upload = std::make_shared<Source>()]() -> Task<Result<std::string>> {
      if (!*upload) {
        CO_TRY(*upload, co_await wait_for_upload(*job));
      }
      co_return co_await (*upload)();
    };
  }
  const bool quiet = request.quiet;
  // add_options() has already passed the context to the solve. A BuildKit build never keeps its containers.
  request.remote.clear();
  request.keep_containers = false;
  request.keep_failed_containers = false;
  solve->defaults = std::move(request);

  // Many clients do not read until they have sent the whole body, so the response starts after the upload.
  co_await deps_.buildkit.open_solve(solve);
  // open_solve() has read the context, so a separate upload request can now be completed.
  solve->body = nullptr;
  job->upload_done = true;
  job->changed.notify(deps_.loop);
  co_return co_await respond(call, solve, quiet);
}

Task<Result<>> BuildKitBuilds::respond(Call& call, BuildKitServer::SolvePtr solve, bool quiet) {
  call.http.on_close([solve] { solve->cancel(); });
  Result<> written = co_await call.http.begin_chunked(200, "application/json");
  if (!written) solve->cancel();
  std::string buffered_progress;
  const auto send_progress = [&]() -> Task<void> {
    while (const auto update = co_await solve->progress.next()) {
      const std::string line = aux_line("moby.buildkit.trace", Json(base64_encode(*update)));
      if (quiet && buffered_progress.size() < kMaxQuietBytes) buffered_progress += line;
      if (!quiet && written) written = co_await call.http.write(line);
      if (!written) solve->cancel();
    }
  };
  Scope scope;
  scope.spawn(send_progress());
  buildkit::SolveResponse response;
  const RpcStatus status = co_await deps_.buildkit.complete_solve(solve, response);
  co_await scope.join();
  CO_TRYV(written);

  const std::string image_id = (*response.mutable_exported())["containerimage.config.digest"];
  std::string final_lines;
  // The status is a gRPC code, so 0 means success.
  if (status.status != 0)
    final_lines = buffered_progress + progress_error_json(status.message);
  else if (quiet)
    final_lines = ClassicProgress::stream_line(image_id + "\n");
  else if (!image_id.empty())
    final_lines = aux_line("moby.image.id", JsonObject{{"ID", image_id}});
  if (!final_lines.empty()) CO_TRYV(co_await call.http.write(final_lines));
  co_return co_await call.http.end_chunked();
}

}  // namespace panal
