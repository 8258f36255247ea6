#include "sys/http/fetch_client.h"

#include <signal.h>

#include "base/fd.h"
#include "base/json.h"
#include "image/fetch_job.h"
#include "image/url.h"
#include "sys/loop/async_fd.h"
#include "sys/process/unpack_process.h"
#include "sys/proxy/proxy_settings.h"

namespace panal {

static constexpr size_t kMaxLine = 64 << 20;

// Maps the error kind that `panal-unpack fetch` reports to an error code. "verify" is a rejected certificate,
// and "broken" is a transfer that stalled or was interrupted.
static Code code_of(const std::string& kind) {
  if (kind == "connect") return Code::kUnavailable;
  if (kind == "verify") return Code::kForbidden;
  if (kind == "broken") return Code::kTimeout;
  return kind == "large" ? Code::kTooLarge : Code::kInternal;
}

Task<Result<HttpResponse>> FetchClient::round_trip(HttpClientRequest request) {
  if (request.cancel && request.cancel->is_cancelled()) co_return fail(Code::kCancelled, "context canceled");
  CO_TRY(std::string proxy,
         request.skip_proxy ? Result<std::string>() : proxy_url_for(daemon_proxy_settings(), request.url));
  const std::string sandbox = sandboxes_dir_ + "/" + hex(entropy_.bytes(8));
  CO_TRYV(make_dirs(sandbox, 0700));
  FetchJob job{.method = request.method,
               .url = request.url,
               .body = request.body,
               .send_file = request.send_file,
               .save_file = request.save_file,
               .certs_dir = request.certs_dir,
               .dir = sandbox,
               .headers = request.headers,
               .limit_bytes = request.limit_bytes,
               .resume = request.resume,
               .skip_verify = request.skip_verify,
               .uncompressed_digest = request.uncompressed_digest,
               .response_timeout_seconds = request.response_timeout.count(),
               .ca_certificates = request.ca_bundle,
               .certificate = request.certificate,
               .key = request.key,
               .host_certs_dir = request.host_certs_dir,
               .proxy = std::move(proxy),
               .mail_from = request.mail_from,
               .mail_to = request.mail_to};
  // The program reads the job from its standard input. It prints JSON lines with its progress, and the last
  // one has the response.
  const Source source = single_chunk_source(encode_json(job));
  std::string pending;
  FetchLine last;
  const Sink sink = [&](std::string_view data) -> Task<Result<>> {
    if (pending.size() + data.size() > kMaxLine)
      co_return fail(Code::kTooLarge, "the output of panal-unpack fetch exceeds the size limit");
    pending.append(data);
    for (size_t end; (end = pending.find('\n')) != std::string::npos; pending.erase(0, end + 1)) {
      CO_TRY(auto line, decode_json<FetchLine>(std::string_view(pending).substr(0, end)));
      if (line.last)
        last = std::move(line);
      else if (request.progress)
        request.progress(line.progress_bytes);
    }
    co_return Result<>{};
  };
  // Called with 0 right after the process is reaped, so no reused PID is killed.
  const auto on_process = [&request](int pid) {
    if (!request.cancel) return;
    if (pid)
      request.cancel->on_cancel(&request, [pid] { ::kill(pid, SIGKILL); });
    else
      request.cancel->remove_callback(&request);
  };
  auto done = co_await run_unpack(loop_, {unpack_path_, "fetch"}, source, sink, on_process);
  (void)remove_tree(sandbox);  // an empty directory that stays behind is harmless
  if (request.cancel && request.cancel->is_cancelled()) co_return fail(Code::kCancelled, "context canceled");
  if (!done) co_return std::unexpected(done.error());
  if (!last.last) co_return fail(Code::kInternal, "panal-unpack fetch exited without a result");
  if (last.error_kind == "refused") co_return fail(Code::kInvalid, kMailRefused, last.error);
  if (!last.error.empty()) co_return fail(code_of(last.error_kind), last.error);
  co_return HttpResponse{
      last.status, std::move(last.headers),     std::move(last.body), std::move(last.digest),
      last.size,   std::move(last.sent_digest), last.sent_size};
}

Task<std::vector<std::string>> FetchClient::resolve(std::string host) {
  return blocking(
      loop_, [host] { return resolve_host(host).value_or(std::vector<std::string>()); }, Lane::kRemote);
}

}  // namespace panal
