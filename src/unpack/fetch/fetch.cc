// One HTTP exchange for the daemon, with libcurl. libcurl and its forty libraries are loaded here and not
// linked, so that the other verbs start as fast as before. Files are opened before the process is locked in;
// from then on it has its descriptors, the network and what name resolution reads. The daemon follows
// redirects and selects the proxy.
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
#include "unpack/digest.h"
#include "unpack/fetch/certificates.h"
#include "unpack/fetch/gzip.h"
#include "unpack/fetch/resolve.h"
#include "unpack/unpack.h"

namespace panal {
namespace {

constexpr size_t kMaxJob = 16 << 20, kMaxErrorBody = 64 << 10, kMaxHeaders = 128 << 10;
constexpr long kConnectSeconds = 15, kStillSeconds = 60;
constexpr const char* kStalled = "timeout: the server stopped responding";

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
#define X(call)                                                                    \
  if (!(call = reinterpret_cast<decltype(call)>(::dlsym(library, "curl_" #call)))) \
    return fail(Code::kInternal, "libcurl has no curl_" #call);
    CURL_CALLS(X)
#undef X
    if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
      return fail(Code::kInternal, "failed to initialize libcurl");
    return {};
  }
};

using Clock = std::chrono::steady_clock;

struct Exchange {
  FetchJob job;
  Curl curl;
  CURL* easy = nullptr;
  Fd save, send;
  int64_t held = 0, size = 0, shown = -1, send_size = 0, header_bytes = 0;
  std::unique_ptr<Digest> digest = std::make_unique<Digest>();
  std::unique_ptr<GzipReader> packer;  // of send, when that is packed on its way
  int64_t moved = 0;                   // bytes that have come and gone, when they were looked at last
  Clock::time_point moved_at = Clock::now();
  FetchLine answer;
  std::string failure, failure_kind;
  bool begun = false;  // the body of the final answer
  Clock::time_point told;

  bool fails(std::string kind, std::string why) {
    if (failure.empty()) failure = std::move(why), failure_kind = std::move(kind);
    return false;
  }
  long status() const {
    long code = 0;
    curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &code);
    return code;
  }
  bool tell(int64_t at) {
    const auto now = Clock::now();
    if (at == shown || now - told < std::chrono::milliseconds(100)) return true;
    told = now, shown = at;
    std::printf("{\"at\":%lld}\n", static_cast<long long>(at));
    return std::fflush(stdout) == 0;  // nobody listens any more
  }
  bool begin_body();
  bool take(std::string_view data);
  bool all_sent(int64_t sent) const;
  bool goes_on(int64_t received, int64_t sent);
};

// What save_file holds already counts only when the server goes on just behind it.
bool Exchange::begin_body() {
  begun = true;
  if (!save || (status() != 200 && status() != 206)) return true;
  bool goes_on = false;
  if (auto range = answer.headers.find("content-range"); status() == 206 && range != answer.headers.end())
    goes_on = range->second.starts_with("bytes " + std::to_string(held) + "-");
  if (status() == 206 && !goes_on)
    return fails("broken", "the server sent a different byte range than requested");
  if (status() == 200 && held > 0) {
    if (::ftruncate(save.get(), 0) != 0 || ::lseek(save.get(), 0, SEEK_SET) != 0)
      return fails("local", sys_error(errno, "truncate", job.save_file).message);
    digest = std::make_unique<Digest>(), held = 0;
  }
  size = held;
  return true;
}

bool Exchange::take(std::string_view data) {
  if (!begun && !begin_body()) return false;
  const bool good = status() == 200 || status() == 206, saves = save && good;
  if (!good) {
    answer.body += data.substr(0, kMaxErrorBody - answer.body.size());  // an error's text is long enough
    return true;
  }
  if (size + static_cast<int64_t>(data.size()) > job.limit_bytes)
    return fails("large",
                 "the response is larger than the limit of " + std::to_string(job.limit_bytes) + " bytes");
  size += static_cast<int64_t>(data.size());
  if (!saves) {
    answer.body += data;
    return true;
  }
  digest->add(data);
  if (auto written = write_all(save.get(), data); !written)
    return fails("local", wrap(job.save_file, written.error()).message);
  return tell(size);
}

size_t on_body(char* data, size_t, size_t count, void* user) {
  return static_cast<Exchange*>(user)->take({data, count}) ? count : CURL_WRITEFUNC_ERROR;
}

size_t on_header(char* data, size_t, size_t count, void* user) {
  auto* x = static_cast<Exchange*>(user);
  const std::string_view line = trim({data, count});
  if (line.starts_with("HTTP/")) x->answer.headers.clear(), x->header_bytes = 0;
  x->header_bytes += static_cast<int64_t>(count);
  if (x->header_bytes > static_cast<int64_t>(kMaxHeaders))
    return x->fails("large", "the response headers are too large"), 0;
  if (const size_t colon = line.find(':'); colon != std::string_view::npos) {
    std::string& value = x->answer.headers[lower(line.substr(0, colon))];
    value += (value.empty() ? "" : ", ") + std::string(trim(line.substr(colon + 1)));
  }
  return count;
}

size_t on_send(char* into, size_t, size_t room, void* user) {
  auto* x = static_cast<Exchange*>(user);
  if (x->packer) {
    const auto packed = x->packer->read(into, room);
    if (packed) return *packed;
    x->fails("local", packed.error().message);
    return CURL_READFUNC_ABORT;
  }
  const ssize_t n = ::read(x->send.get(), into, room);
  return n < 0 ? CURL_READFUNC_ABORT : static_cast<size_t>(n);
}

int on_seek(void* user, curl_off_t offset, int whence) {
  auto* x = static_cast<Exchange*>(user);
  if (x->packer)
    return offset == 0 && whence == SEEK_SET && x->packer->open() ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
  return ::lseek(x->send.get(), offset, whence) < 0 ? CURL_SEEKFUNC_FAIL : CURL_SEEKFUNC_OK;
}

bool Exchange::all_sent(int64_t sent) const {
  if (packer) return packer->at_end() && sent >= packer->packed_bytes();
  return sent >= (send ? send_size : static_cast<int64_t>(job.body.size()));
}

// A server that has everything may have work to do before it answers; until then, and later, bytes must flow.
bool Exchange::goes_on(int64_t received, int64_t sent) {
  const auto now = Clock::now();
  if (const int64_t bytes = received + sent + header_bytes; bytes != moved) {
    moved = bytes;
    moved_at = now;
  }
  const bool answers = received + header_bytes > 0;
  const int64_t patience = !answers && all_sent(sent) ? job.answer_seconds : kStillSeconds;
  return now - moved_at < std::chrono::seconds(patience) || fails("broken", kStalled);
}

// libcurl calls it once a second, also when nothing moves.
int on_progress(void* user, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
  auto* x = static_cast<Exchange*>(user);
  if (!x->goes_on(received, sent)) return 1;
  if (!x->send || sent == 0) return 0;
  return x->tell(x->packer ? x->packer->taken_bytes() : sent) ? 0 : 1;
}

struct Blob : curl_blob {
  explicit Blob(const std::string& text)
      : curl_blob{const_cast<char*>(text.data()), text.size(), CURL_BLOB_COPY} {}
};

void set_tls(const Exchange& x, const Certificates& certificates) {
  const auto set = [&](CURLoption option, auto value) { x.curl.easy_setopt(x.easy, option, value); };
  const auto set_pem = [&](CURLoption option, const std::string& pem) {
    Blob blob(pem);
    if (!trim(pem).empty()) set(option, &blob);
  };
  if (x.job.skip_verify)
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

long info_of(const Exchange& x, CURLINFO info) {
  long value = 0;
  x.curl.easy_getinfo(x.easy, info, &value);
  return value;
}

std::string certificate_problem(const std::string& detail, long verdict, const std::string& host) {
  if (verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CERT_NOT_YET_VALID)
    return "certificate has expired or is not yet valid";
  if (detail.contains("host name") || detail.contains("hostname") || detail.contains("subject name"))
    return "certificate is not valid for " + host;
  return "certificate signed by unknown authority";
}

// The messages are Go's, which Docker's users know. `peer` is the proxy, if there is one.
void describe(Exchange& x, CURLcode code, const char* detail, const HostPort& peer) {
  const std::string text = *detail ? detail : x.curl.easy_strerror(code);
  const std::string via = x.job.proxy.empty() ? "" : "proxyconnect tcp: ";
  const long tunnel_status = info_of(x, CURLINFO_HTTP_CONNECTCODE);
  const bool proxy_tls = x.job.proxy.starts_with("https:") && tunnel_status == 0;
  if (tunnel_status >= 300)
    return void(x.fails("connect", via + "the proxy " + peer.text() +
                                       " rejected the connection with status " +
                                       std::to_string(tunnel_status)));
  // With TLS 1.3, a server rejects a client certificate after the handshake.
  if (const size_t alert = text.find(" alert ");
      (code == CURLE_RECV_ERROR || code == CURLE_SEND_ERROR) && alert != std::string::npos)
    return void(x.fails("connect",
                        "remote error: tls: " + text.substr(alert + 1, text.find(',', alert) - alert - 1)));

  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
      return void(x.fails("connect", via + "dial tcp: lookup " + peer.host + ": no such host"));
    case CURLE_PROXY:
      return void(x.fails("connect", via + text));
    case CURLE_COULDNT_CONNECT: {
      const auto error = static_cast<int>(info_of(x, CURLINFO_OS_ERRNO));
      return void(x.fails("connect", via + "dial tcp " + peer.text() +
                                         ": connect: " + (error ? lower(std::strerror(error)) : text)));
    }
    case CURLE_OPERATION_TIMEDOUT: {
      double connected = 0;
      x.curl.easy_getinfo(x.easy, CURLINFO_CONNECT_TIME, &connected);
      if (connected == 0) return void(x.fails("connect", via + "dial tcp " + peer.text() + ": i/o timeout"));
      return void(x.fails("broken", kStalled));
    }
    case CURLE_PEER_FAILED_VERIFICATION: {
      const long verdict =
          info_of(x, proxy_tls ? CURLINFO_PROXY_SSL_VERIFYRESULT : CURLINFO_SSL_VERIFYRESULT);
      const std::string host = proxy_tls ? peer.host : endpoint_of(x.job.url).value_or(peer).host;
      return void(x.fails("verify", (proxy_tls ? via : "") + "tls: failed to verify certificate: x509: " +
                                        certificate_problem(text, verdict, host)));
    }
    case CURLE_SSL_CONNECT_ERROR: {
      const bool plain = text.contains("wrong version number") || text.contains("packet length too long");
      return void(x.fails("connect",
                          (proxy_tls ? via : "") +
                              (plain ? "http: server gave HTTP response to HTTPS client" : "tls: " + text)));
    }
    case CURLE_PARTIAL_FILE:
    case CURLE_GOT_NOTHING:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
      // A server may redirect or reject an upload and close the connection without reading the body.
      if (x.send && x.status() >= 300) return;
      return void(x.fails("broken", "unexpected EOF: " + text));
    default:
      x.fails("local", text);
  }
}

Result<> open_files(Exchange& x) {
  if (!x.job.save_file.empty()) {
    x.save = Fd(
        ::open(x.job.save_file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | (x.job.resume ? 0 : O_TRUNC), 0600));
    if (!x.save) return fail(sys_error(errno, "open", x.job.save_file));
    std::string chunk(1 << 18, '\0');
    for (ssize_t n; (n = ::read(x.save.get(), chunk.data(), chunk.size())) != 0;) {
      if (n < 0) return fail(sys_error(errno, "read", x.job.save_file));
      x.digest->add({chunk.data(), static_cast<size_t>(n)}), x.held += n;
    }
  }
  if (!x.job.send_file.empty()) {
    x.send = Fd(::open(x.job.send_file.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat info;
    if (!x.send || ::fstat(x.send.get(), &info) != 0) return fail(sys_error(errno, "open", x.job.send_file));
    x.send_size = info.st_size;
    if (!x.job.gzip_of.empty()) {
      x.packer = std::make_unique<GzipReader>(x.send.get(), x.job.gzip_of);
    }
  }
  return {};
}

void set_up(Exchange& x, curl_slist*& list) {
  const auto set = [&](CURLoption option, auto value) { x.curl.easy_setopt(x.easy, option, value); };
  const FetchJob& j = x.job;
  set(CURLOPT_URL, j.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_USERAGENT, (std::string("panal/") + kVersion).c_str());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  set(CURLOPT_TCP_KEEPALIVE, 1L);  // ends a wait for a machine that is gone
  set(CURLOPT_WRITEFUNCTION, on_body), set(CURLOPT_WRITEDATA, &x), set(CURLOPT_HEADERFUNCTION, on_header),
      set(CURLOPT_HEADERDATA, &x);
  set(CURLOPT_NOPROGRESS, 0L), set(CURLOPT_XFERINFOFUNCTION, on_progress), set(CURLOPT_XFERINFODATA, &x);
  // Empty values keep libcurl from reading the environment.
  set(CURLOPT_PROXY, j.proxy.c_str());
  set(CURLOPT_NOPROXY, "");
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  if (x.held > 0) set(CURLOPT_RANGE, (std::to_string(x.held) + "-").c_str());
  if (j.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
  } else if (x.send) {
    set(CURLOPT_UPLOAD, 1L), set(CURLOPT_READFUNCTION, on_send), set(CURLOPT_READDATA, &x),
        set(CURLOPT_SEEKFUNCTION, on_seek), set(CURLOPT_SEEKDATA, &x);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(x.packer ? -1 : x.send_size)),
        set(CURLOPT_CUSTOMREQUEST, j.method.c_str());
  } else if (j.method != "GET") {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(j.body.size())),
        set(CURLOPT_POSTFIELDS, j.body.c_str()), set(CURLOPT_CUSTOMREQUEST, j.method.c_str());
  }
  const auto header = [&](const std::string& line) { list = x.curl.slist_append(list, line.c_str()); };
  for (const auto& [name, value] : j.headers) header(name + ": " + value);
  header("Expect:");
  if (!x.send && j.method != "GET" && !j.headers.contains("Content-Type")) header("Content-Type:");
  set(CURLOPT_HTTPHEADER, list);
}

}  // namespace

Result<> fetch() {
  Exchange x;
  TRY(const std::string text, read_all(0, kMaxJob));
  TRY(x.job, from_text<FetchJob>(text));
  for (const auto& [name, value] : x.job.headers)
    if ((name + value).find_first_of("\r\n") != std::string::npos)
      return fail(Code::kInvalid, "invalid header " + name);
  TRYV(open_files(x));
  TRYV(x.curl.load());
  TRY(const Certificates certificates, load_certificates(x.job));
  const auto peer = endpoint_of(x.job.proxy.empty() ? x.job.url : x.job.proxy);
  if (!peer) return fail(Code::kInvalid, "invalid URL " + redacted_url(x.job.url));
  const auto resolved = resolve_for_curl(*peer);
  if (!resolved) {
    const std::string via = x.job.proxy.empty() ? "" : "proxyconnect tcp: ";
    std::puts(
        to_text(FetchLine{.last = true, .error = via + resolved.error().message, .kind = "connect"}).c_str());
    return {};
  }
  TRYV(lock_in_online(x.job.dir));
  if (x.packer) TRYV(x.packer->open());
  char detail[CURL_ERROR_SIZE] = "";
  curl_slist* list = nullptr;
  x.easy = x.curl.easy_init();
  if (!x.easy) return fail(Code::kInternal, "failed to create a libcurl handle");
  set_up(x, list);
  set_tls(x, certificates);
  curl_slist* addresses = resolved->empty() ? nullptr : x.curl.slist_append(nullptr, resolved->c_str());
  x.curl.easy_setopt(x.easy, CURLOPT_RESOLVE, addresses);
  x.curl.easy_setopt(x.easy, CURLOPT_ERRORBUFFER, detail);
  const CURLcode code = x.curl.easy_perform(x.easy);
  if (code != CURLE_OK)
    describe(x, code, detail, *peer);
  else if (!x.begun)
    (void)x.begin_body();  // for an empty body; a failure is recorded in x.failure
  if (!x.failure.empty()) {
    x.answer.error = x.failure, x.answer.kind = x.failure_kind;
  } else {
    x.answer.status = static_cast<int>(x.status()), x.answer.size = x.size;
    if (x.save) x.answer.digest = x.digest->text();
    if (x.packer && x.packer->at_end()) {
      x.answer.sent_size = x.packer->packed_bytes();
      x.answer.sent_digest = x.packer->digest();
    }
  }
  x.answer.last = true;
  std::puts(to_text(x.answer).c_str());
  x.curl.easy_cleanup(x.easy);
  x.curl.slist_free_all(list);
  x.curl.slist_free_all(addresses);
  return {};
}

}  // namespace panal
