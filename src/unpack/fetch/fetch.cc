// Performs one HTTP exchange, or sends one mail, for the daemon with libcurl. The library is loaded at run
// time, because linking its forty dependencies would slow the start of every other command. Files are opened
// before the sandbox is entered. The daemon follows redirects and selects the proxy.
#include <curl/curl.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <openssl/x509_vfy.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstring>

#include "base/fd.h"
#include "base/json.h"
#include "base/text.h"
#include "base/version.h"
#include "image/fetch_job.h"
#include "image/url.h"
#include "sys/tls/sha256_digest.h"
#include "unpack/commands.h"
#include "unpack/fetch/certificates.h"
#include "unpack/fetch/gzip.h"
#include "unpack/fetch/mail_replies.h"
#include "unpack/resolve.h"
#include "unpack/sandbox.h"

namespace panal {
namespace {

constexpr size_t kMaxJobBytes = 16 << 20, kMaxErrorBodyBytes = 64 << 10, kMaxHeaderBytes = 128 << 10;
constexpr long kConnectSeconds = 15, kStallSeconds = 60;
constexpr long kReceiveBufferBytes = 256 << 10;  // libcurl's default of 16 KiB needs many more system calls
constexpr const char* kStalledMessage = "timeout: the server stopped responding";

// clang-format off: it never settles on this list
#define CURL_CALLS(X) \
  X(global_init) X(easy_init) X(easy_cleanup) X(easy_setopt) X(easy_perform) X(easy_getinfo) \
  X(easy_strerror) X(slist_append) X(slist_free_all)
// clang-format on
struct Curl {
#define X(name) decltype(&curl_##name) name = nullptr;
  CURL_CALLS(X)
#undef X
  Result<> load() {
    void* library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (!library)
      return fail(Code::kInternal,
                  std::string("failed to load libcurl; install the package libcurl4: ") + ::dlerror());
#define X(call)                                                             \
  call = reinterpret_cast<decltype(call)>(::dlsym(library, "curl_" #call)); \
  if (!call) return fail(Code::kInternal, "libcurl has no curl_" #call);
    CURL_CALLS(X)
#undef X
    if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
      return fail(Code::kInternal, "failed to initialize libcurl");
    return {};
  }
};

using Clock = std::chrono::steady_clock;

struct CurlExchange {
  FetchJob job;
  Curl curl;
  CURL* easy = nullptr;
  Fd save, send;
  int64_t resumed_bytes = 0, size = 0, reported_bytes = -1, send_size = 0, header_bytes = 0;
  std::unique_ptr<Sha256Digest> digest = std::make_unique<Sha256Digest>();
  std::unique_ptr<GzipCompressor> compressor;  // set if the upload is compressed
  int64_t transferred_bytes = 0;               // in both directions, at the last check
  Clock::time_point last_activity = Clock::now();
  FetchLine response;
  MailReplies mail_replies;
  std::string failure, failure_kind;
  bool body_started = false;
  Clock::time_point last_report;

  // Keeps the first failure. It always returns false, so that a callback can return the result to abort. The
  // daemon maps `kind` to an error code: "connect", "verify" (a certificate), "broken" (a transfer), "large",
  // "refused" (a mail's content) or "local".
  bool record_failure(std::string kind, std::string reason) {
    if (failure.empty()) {
      failure = std::move(reason);
      failure_kind = std::move(kind);
    }
    return false;
  }
  long status() const {
    long code = 0;
    curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &code);
    return code;
  }
  // Prints at most one progress line in 100 ms. Returns false if the transfer must be aborted.
  bool report_progress(int64_t bytes) {
    const auto now = Clock::now();
    if (bytes == reported_bytes || now - last_report < std::chrono::milliseconds(100)) return true;
    last_report = now;
    reported_bytes = bytes;
    std::printf("{\"at\":%lld}\n", static_cast<long long>(bytes));
    return std::fflush(stdout) == 0;  // a failure means that the daemon has stopped reading
  }
  bool begin_body();
  bool on_body_data(std::string_view data);
  bool all_sent(int64_t sent) const;
  bool check_stall(int64_t received, int64_t sent);
};

// Prepares save_file for the response body, and returns false if the transfer must be aborted. The file's
// existing content is kept only if the response continues exactly at its end.
bool CurlExchange::begin_body() {
  body_started = true;
  if (!save || (status() != 200 && status() != 206)) return true;
  bool resumes = false;
  if (auto range = response.headers.find("content-range"); status() == 206 && range != response.headers.end())
    resumes = range->second.starts_with("bytes " + std::to_string(resumed_bytes) + "-");
  if (status() == 206 && !resumes)
    return record_failure("broken", "the server sent a different byte range than requested");
  // The server has ignored the range and sends the whole file, so the download starts over.
  if (status() == 200 && resumed_bytes > 0) {
    if (::ftruncate(save.get(), 0) != 0 || ::lseek(save.get(), 0, SEEK_SET) != 0)
      return record_failure("local", sys_error(errno, "truncate", job.save_file).message);
    digest = std::make_unique<Sha256Digest>();
    resumed_bytes = 0;
  }
  size = resumed_bytes;
  return true;
}

// Stores the next part of the response body in save_file, or in memory if there is no such file or the status
// is neither 200 nor 206. Returns false if the transfer must be aborted.
bool CurlExchange::on_body_data(std::string_view data) {
  if (!body_started && !begin_body()) return false;
  const bool is_success = status() == 200 || status() == 206, to_file = save && is_success;
  if (!is_success) {
    response.body += data.substr(0, kMaxErrorBodyBytes - response.body.size());  // error bodies are truncated
    return true;
  }
  if (size + static_cast<int64_t>(data.size()) > job.limit_bytes)
    return record_failure(
        "large", "the response is larger than the limit of " + std::to_string(job.limit_bytes) + " bytes");
  size += static_cast<int64_t>(data.size());
  if (!to_file) {
    response.body += data;
    return true;
  }
  digest->add(data);
  if (auto written = write_all(save.get(), data); !written)
    return record_failure("local", wrap(job.save_file, written.error()).message);
  return report_progress(size);
}

size_t on_body(char* data, size_t, size_t count, void* user) {
  return static_cast<CurlExchange*>(user)->on_body_data({data, count}) ? count : CURL_WRITEFUNC_ERROR;
}

// libcurl calls this for each line of the response head. It stores the header under its lower-case name, and
// joins repeated headers with commas. A result of 0 aborts the transfer.
size_t on_header(char* data, size_t, size_t count, void* user) {
  auto* exchange = static_cast<CurlExchange*>(user);
  const std::string_view line = trim({data, count});
  // A status line starts a new response, so the headers of an interim response are discarded.
  if (line.starts_with("HTTP/")) {
    exchange->response.headers.clear();
    exchange->header_bytes = 0;
  }
  exchange->header_bytes += static_cast<int64_t>(count);
  if (exchange->header_bytes > static_cast<int64_t>(kMaxHeaderBytes)) {
    exchange->record_failure("large", "the response headers are too large");
    return 0;
  }
  if (!exchange->job.mail_to.empty()) exchange->mail_replies.add(line);
  if (const size_t colon = line.find(':'); colon != std::string_view::npos) {
    std::string& value = exchange->response.headers[lower(line.substr(0, colon))];
    value += (value.empty() ? "" : ", ") + std::string(trim(line.substr(colon + 1)));
  }
  return count;
}

// libcurl calls this for the next bytes of the file that is uploaded.
size_t on_send(char* buffer, size_t, size_t capacity, void* user) {
  auto* exchange = static_cast<CurlExchange*>(user);
  if (exchange->compressor) {
    const auto compressed = exchange->compressor->read(buffer, capacity);
    if (compressed) return *compressed;
    exchange->record_failure("local", compressed.error().message);
    return CURL_READFUNC_ABORT;
  }
  const ssize_t n = ::read(exchange->send.get(), buffer, capacity);
  return n < 0 ? CURL_READFUNC_ABORT : static_cast<size_t>(n);
}

// libcurl calls this to send the body again. A compressed stream can restart only from its beginning.
int on_seek(void* user, curl_off_t offset, int whence) {
  auto* exchange = static_cast<CurlExchange*>(user);
  if (exchange->compressor)
    return offset == 0 && whence == SEEK_SET && exchange->compressor->open() ? CURL_SEEKFUNC_OK
                                                                             : CURL_SEEKFUNC_FAIL;
  return ::lseek(exchange->send.get(), offset, whence) < 0 ? CURL_SEEKFUNC_FAIL : CURL_SEEKFUNC_OK;
}

bool CurlExchange::all_sent(int64_t sent) const {
  if (compressor) return compressor->at_end() && sent >= compressor->compressed_bytes();
  return sent >= (send ? send_size : static_cast<int64_t>(job.body.size()));
}

// Returns false if the transfer has stalled. After the request is complete, the server gets the job's own
// timeout to start its response.
bool CurlExchange::check_stall(int64_t received, int64_t sent) {
  const auto now = Clock::now();
  if (const int64_t bytes = received + sent + header_bytes; bytes != transferred_bytes) {
    transferred_bytes = bytes;
    last_activity = now;
  }
  const bool responding = received + header_bytes > 0;
  const int64_t timeout_seconds =
      !responding && all_sent(sent) ? job.response_timeout_seconds : kStallSeconds;
  return now - last_activity < std::chrono::seconds(timeout_seconds) ||
         record_failure("broken", kStalledMessage);
}

// libcurl calls this at least once a second, even when no data is transferred.
// A nonzero result aborts the transfer.
int on_progress(void* user, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
  auto* exchange = static_cast<CurlExchange*>(user);
  if (!exchange->check_stall(received, sent)) return 1;
  // Only uploads report their progress here. on_body_data() reports that of downloads.
  if (!exchange->send || sent == 0) return 0;
  return exchange->report_progress(exchange->compressor ? exchange->compressor->input_bytes() : sent) ? 0 : 1;
}

struct Blob : curl_blob {
  explicit Blob(const std::string& text)
      : curl_blob{const_cast<char*>(text.data()), text.size(), CURL_BLOB_COPY} {}
};

// Sets the TLS options for the server and the proxy. Certificates are passed in memory, as PEM text.
void set_tls(const CurlExchange& exchange, const Certificates& certificates) {
  const auto set = [&](CURLoption option, auto value) {
    exchange.curl.easy_setopt(exchange.easy, option, value);
  };
  const auto set_pem = [&](CURLoption option, const std::string& pem) {
    Blob blob(pem);
    if (!trim(pem).empty()) set(option, &blob);
  };
  if (exchange.job.skip_verify)
    for (const CURLoption option : {CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST,
                                    CURLOPT_PROXY_SSL_VERIFYPEER, CURLOPT_PROXY_SSL_VERIFYHOST})
      set(option, 0L);
  // The default files do not exist in the sandbox.
  for (const CURLoption option : {CURLOPT_CAINFO, CURLOPT_PROXY_CAINFO})
    set(option, static_cast<const char*>(nullptr));
  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  set(CURLOPT_PROXY_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  set_pem(CURLOPT_CAINFO_BLOB, certificates.server_cas);
  set_pem(CURLOPT_PROXY_CAINFO_BLOB, certificates.proxy_cas);
  set_pem(CURLOPT_SSLCERT_BLOB, certificates.client_certificate);
  set_pem(CURLOPT_SSLKEY_BLOB, certificates.client_key);
}

long curl_info(const CurlExchange& exchange, CURLINFO info) {
  long value = 0;
  exchange.curl.easy_getinfo(exchange.easy, info, &value);
  return value;
}

// Returns Go's text for a failed verification. `detail` is libcurl's message, and `verify_result` is
// OpenSSL's code.
std::string certificate_problem(const std::string& detail, long verify_result, const std::string& host) {
  if (verify_result == X509_V_ERR_CERT_HAS_EXPIRED || verify_result == X509_V_ERR_CERT_NOT_YET_VALID)
    return "certificate has expired or is not yet valid";
  if (detail.contains("host name") || detail.contains("hostname") || detail.contains("subject name"))
    return "certificate is not valid for " + host;
  return "certificate signed by unknown authority";
}

// Records a failed transfer with its kind and with the message of Go's HTTP client, which Docker's users
// know. `peer` is the proxy if there is one, and otherwise the server. It records nothing if the connection
// broke after the server had redirected or rejected an upload.
void record_curl_error(CurlExchange& exchange, CURLcode code, const char* detail, const HostPort& peer) {
  if (const MailReplies& replies = exchange.mail_replies; !replies.rejection().empty())
    return void(exchange.record_failure(
        replies.is_content_refused() ? "refused" : "connect",
        (code == CURLE_LOGIN_DENIED ? "login denied: " : "the server has responded: ") +
            replies.rejection()));
  const std::string text = *detail ? detail : exchange.curl.easy_strerror(code);
  const std::string via = exchange.job.proxy.empty() ? "" : "proxyconnect tcp: ";
  const long tunnel_status = curl_info(exchange, CURLINFO_HTTP_CONNECTCODE);
  // Without a response to CONNECT, a TLS error concerns the proxy instead of the server.
  const bool proxy_tls = exchange.job.proxy.starts_with("https:") && tunnel_status == 0;
  if (tunnel_status >= 300)
    return void(exchange.record_failure("connect", via + "the proxy " + peer.text() +
                                                       " rejected the connection with status " +
                                                       std::to_string(tunnel_status)));
  // With TLS 1.3, a server rejects a client certificate after the handshake.
  if (const size_t alert = text.find(" alert ");
      (code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR) && alert != std::string::npos)
    return void(exchange.record_failure(
        "connect", "remote error: tls: " + text.substr(alert + 1, text.find(',', alert) - alert - 1)));

  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
      return void(
          exchange.record_failure("connect", via + "dial tcp: lookup " + peer.host + ": no such host"));
    case CURLE_PROXY:
      return void(exchange.record_failure("connect", via + text));
    case CURLE_COULDNT_CONNECT: {
      const auto error = static_cast<int>(curl_info(exchange, CURLINFO_OS_ERRNO));
      return void(exchange.record_failure("connect", via + "dial tcp " + peer.text() + ": connect: " +
                                                         (error ? lower(std::strerror(error)) : text)));
    }
    case CURLE_OPERATION_TIMEDOUT: {
      double connected = 0;
      exchange.curl.easy_getinfo(exchange.easy, CURLINFO_CONNECT_TIME, &connected);
      if (connected == 0)
        return void(exchange.record_failure("connect", via + "dial tcp " + peer.text() + ": i/o timeout"));
      return void(exchange.record_failure("broken", kStalledMessage));
    }
    case CURLE_PEER_FAILED_VERIFICATION: {
      const long verify_result =
          curl_info(exchange, proxy_tls ? CURLINFO_PROXY_SSL_VERIFYRESULT : CURLINFO_SSL_VERIFYRESULT);
      const std::string host = proxy_tls ? peer.host : endpoint_of(exchange.job.url).value_or(peer).host;
      return void(exchange.record_failure("verify", (proxy_tls ? via : "") +
                                                        "tls: failed to verify certificate: x509: " +
                                                        certificate_problem(text, verify_result, host)));
    }
    case CURLE_SSL_CONNECT_ERROR: {
      // OpenSSL reports these errors if the server has responded in plain HTTP.
      const bool plain = text.contains("wrong version number") || text.contains("packet length too long");
      return void(exchange.record_failure(
          "connect", (proxy_tls ? via : "") +
                         (plain ? "http: server gave HTTP response to HTTPS client" : "tls: " + text)));
    }
    case CURLE_PARTIAL_FILE:
    case CURLE_GOT_NOTHING:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
      // A server may redirect or reject an upload and close the connection without reading the body.
      if (exchange.send && exchange.status() >= 300) return;
      return void(exchange.record_failure("broken", "unexpected EOF: " + text));
    default:
      exchange.record_failure("local", text);
  }
}

// Opens the files of the response and request bodies. A resumed download first hashes the part that it has.
Result<> open_files(CurlExchange& exchange) {
  if (!exchange.job.save_file.empty()) {
    exchange.save = Fd(::open(exchange.job.save_file.c_str(),
                              O_RDWR | O_CREAT | O_CLOEXEC | (exchange.job.resume ? 0 : O_TRUNC), 0600));
    if (!exchange.save) return fail(sys_error(errno, "open", exchange.job.save_file));
    std::string chunk(1 << 18, '\0');
    for (ssize_t n; (n = ::read(exchange.save.get(), chunk.data(), chunk.size())) != 0;) {
      if (n < 0) return fail(sys_error(errno, "read", exchange.job.save_file));
      exchange.digest->add({chunk.data(), static_cast<size_t>(n)});
      exchange.resumed_bytes += n;
    }
  }
  if (!exchange.job.send_file.empty()) {
    exchange.send = Fd(::open(exchange.job.send_file.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat info;
    if (!exchange.send || ::fstat(exchange.send.get(), &info) != 0)
      return fail(sys_error(errno, "open", exchange.job.send_file));
    exchange.send_size = info.st_size;
    // `uncompressed_digest` is the diff ID of a layer that must be compressed while it is sent.
    if (!exchange.job.uncompressed_digest.empty()) {
      exchange.compressor =
          std::make_unique<GzipCompressor>(exchange.send.get(), exchange.job.uncompressed_digest);
    }
  }
  return {};
}

// Sets all libcurl options except those for TLS. `headers` receives a list that the caller must free.
void set_request_options(CurlExchange& exchange, curl_slist*& headers) {
  const auto set = [&](CURLoption option, auto value) {
    exchange.curl.easy_setopt(exchange.easy, option, value);
  };
  const FetchJob& job = exchange.job;
  set(CURLOPT_URL, job.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_USERAGENT, (std::string("panal/") + kVersion).c_str());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  set(CURLOPT_TCP_KEEPALIVE, 1L);  // detects a dead host during a long wait
  set(CURLOPT_BUFFERSIZE, kReceiveBufferBytes);
  set(CURLOPT_WRITEFUNCTION, on_body);
  set(CURLOPT_WRITEDATA, &exchange);
  set(CURLOPT_HEADERFUNCTION, on_header);
  set(CURLOPT_HEADERDATA, &exchange);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, on_progress);
  set(CURLOPT_XFERINFODATA, &exchange);
  // Empty values keep libcurl from reading the environment.
  set(CURLOPT_PROXY, job.proxy.c_str());
  set(CURLOPT_NOPROXY, "");
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  if (exchange.resumed_bytes > 0) set(CURLOPT_RANGE, (std::to_string(exchange.resumed_bytes) + "-").c_str());
  if (job.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
  } else if (exchange.send) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_READFUNCTION, on_send);
    set(CURLOPT_READDATA, &exchange);
    set(CURLOPT_SEEKFUNCTION, on_seek);
    set(CURLOPT_SEEKDATA, &exchange);
    // The compressed size is not known in advance, and libcurl takes -1 to mean that.
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(exchange.compressor ? -1 : exchange.send_size));
    set(CURLOPT_CUSTOMREQUEST, job.method.c_str());
  } else if (job.method != "GET") {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(job.body.size()));
    set(CURLOPT_POSTFIELDS, job.body.c_str());
    set(CURLOPT_CUSTOMREQUEST, job.method.c_str());
  }
  const auto header = [&](const std::string& line) {
    headers = exchange.curl.slist_append(headers, line.c_str());
  };
  for (const auto& [name, value] : job.headers) header(name + ": " + value);
  // A header without a value removes the one that libcurl would add by default.
  header("Expect:");
  if (!exchange.send && job.method != "GET" && !job.headers.contains("Content-Type")) header("Content-Type:");
  set(CURLOPT_HTTPHEADER, headers);
}

// libcurl calls this for the next bytes of a mail.
size_t on_mail_data(char* buffer, size_t, size_t capacity, void* user) {
  std::string& rest = static_cast<CurlExchange*>(user)->job.body;
  const size_t count = rest.copy(buffer, capacity);
  rest.erase(0, count);
  return count;
}

// Turns the request into a mail. A password needs TLS with a valid certificate. Without one, the mail is
// encrypted if the server offers that, as between mail servers. The caller must free `recipients`.
void set_mail_options(CurlExchange& exchange, curl_slist*& recipients) {
  const auto set = [&](CURLoption option, auto value) {
    exchange.curl.easy_setopt(exchange.easy, option, value);
  };
  FetchJob& job = exchange.job;
  for (const std::string& address : job.mail_to)
    recipients = exchange.curl.slist_append(recipients, address.c_str());
  set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  set(CURLOPT_MAIL_FROM, job.mail_from.c_str());
  set(CURLOPT_MAIL_RCPT, recipients);
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_READFUNCTION, on_mail_data);
  set(CURLOPT_READDATA, &exchange);
  const bool needs_tls = job.url.contains('@') || job.url.starts_with("smtps:");
  set(CURLOPT_USE_SSL, static_cast<long>(needs_tls ? CURLUSESSL_ALL : CURLUSESSL_TRY));
  job.skip_verify = !needs_tls;
}

}  // namespace

// Reads a FetchJob from standard input and performs it. The last line on standard output is a FetchLine with
// the response, or with the error of a failed transfer.
Result<> fetch() {
  CurlExchange exchange;
  TRY(const std::string text, read_all(0, kMaxJobBytes));
  TRY(exchange.job, decode_json<FetchJob>(text));
  for (const auto& [name, value] : exchange.job.headers)
    if ((name + value).find_first_of("\r\n") != std::string::npos)
      return fail(Code::kInvalid, "invalid header " + name);
  TRYV(open_files(exchange));
  TRYV(exchange.curl.load());
  TRY(const Certificates certificates, load_certificates(exchange.job));
  const auto peer = endpoint_of(exchange.job.proxy.empty() ? exchange.job.url : exchange.job.proxy);
  if (!peer) return fail(Code::kInvalid, "invalid URL " + redacted_url(exchange.job.url));
  const auto resolved = resolve_for_curl(*peer);
  // A failed lookup is the result of the exchange, like a failed connection, so the command itself succeeds.
  if (!resolved) {
    const std::string via = exchange.job.proxy.empty() ? "" : "proxyconnect tcp: ";
    std::puts(
        encode_json(FetchLine{.last = true, .error = via + resolved.error().message, .error_kind = "connect"})
            .c_str());
    return {};
  }
  TRYV(enter_network_sandbox(exchange.job.dir));
  // open() starts to parse the layer, which is untrusted, so it must run inside the sandbox.
  if (exchange.compressor) TRYV(exchange.compressor->open());
  char detail[CURL_ERROR_SIZE] = "";
  curl_slist* headers = nullptr;
  exchange.easy = exchange.curl.easy_init();
  if (!exchange.easy) return fail(Code::kInternal, "failed to create a libcurl handle");
  set_request_options(exchange, headers);
  curl_slist* recipients = nullptr;
  if (!exchange.job.mail_to.empty()) set_mail_options(exchange, recipients);
  set_tls(exchange, certificates);
  // The name was resolved before the sandbox was entered, and CURLOPT_RESOLVE passes the result to libcurl.
  curl_slist* addresses =
      resolved->empty() ? nullptr : exchange.curl.slist_append(nullptr, resolved->c_str());
  exchange.curl.easy_setopt(exchange.easy, CURLOPT_RESOLVE, addresses);
  exchange.curl.easy_setopt(exchange.easy, CURLOPT_ERRORBUFFER, detail);
  const CURLcode code = exchange.curl.easy_perform(exchange.easy);
  if (code != CURLE_OK)
    record_curl_error(exchange, code, detail, *peer);
  else if (!exchange.body_started)
    (void)exchange.begin_body();  // for an empty body; a failure is recorded in `failure`
  if (exchange.failure_kind == "verify" && certificates.lacks_system_cas)
    exchange.failure += " (this host has no CA certificates; install the ca-certificates package)";
  if (!exchange.failure.empty()) {
    exchange.response.error = exchange.failure;
    exchange.response.error_kind = exchange.failure_kind;
  } else {
    exchange.response.status = static_cast<int>(exchange.status());
    exchange.response.size = exchange.size;
    if (exchange.save) exchange.response.digest = exchange.digest->finish();
    if (exchange.compressor && exchange.compressor->at_end()) {
      exchange.response.sent_size = exchange.compressor->compressed_bytes();
      exchange.response.sent_digest = exchange.compressor->digest();
    }
  }
  exchange.response.last = true;
  std::puts(encode_json(exchange.response).c_str());
  exchange.curl.easy_cleanup(exchange.easy);
  exchange.curl.slist_free_all(headers);
  exchange.curl.slist_free_all(addresses);
  exchange.curl.slist_free_all(recipients);
  return {};
}

}  // namespace panal
