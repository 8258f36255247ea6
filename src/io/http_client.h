// One HTTP exchange with the outside world (registries, archives behind a URL), made by a process of its own
// that sees nothing else.
#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"

namespace panal {

/// Ends what is under way for somebody who has gone. Shared by all steps of one operation.
class CancelToken {
 public:
  bool is_cancelled() const { return cancelled_; }
  void cancel() {
    cancelled_ = true;
    const auto callbacks = std::move(callbacks_);
    callbacks_.clear();
    for (const auto& [key, callback] : callbacks) callback();
  }
  /// `stop` is called once, at halt(), unless `key` was forgotten before; at once when it is too late.
  void on_cancel(const void* key, std::function<void()> callback) {
    if (cancelled_)
      callback();
    else
      callbacks_[key] = std::move(callback);
  }
  void remove_callback(const void* key) { callbacks_.erase(key); }

 private:
  bool cancelled_ = false;
  std::map<const void*, std::function<void()>> callbacks_;
};

struct HttpClientRequest {
  std::string method = "GET", url;
  std::map<std::string, std::string> headers;
  std::string body;       // sent
  std::string send_file;  // sent instead
  std::string
      uncompressed_digest;  // send_file is packed on its way; this is the digest of what it holds unpacked
  std::string
      save_file;  // where the answer's body goes when the status is 200 or 206; empty: HttpResponse::body
  bool resume = false;            // asks for what save_file does not hold yet
  int64_t limit_bytes = 1 << 20;  // of the answer's body, with what save_file held
  bool skip_verify = false;       // any TLS certificate will do
  std::string certs_dir;          // *.crt: CAs to trust besides the system's; *.cert and *.key: to show
  /// Sent or received so far, of a file that is packed as it lies here.
  std::function<void(int64_t bytes)> progress;
  std::chrono::seconds response_timeout{60};  // once everything is sent
  std::shared_ptr<CancelToken> cancel;
  /// PEM: the only CAs to trust, in place of the system's and certs_dir's; certificate and key to show.
  std::string ca_bundle, certificate, key;
  /// A second directory like certs_dir, of which only the CAs are used.
  std::string host_certs_dir;
};

struct HttpResponse {
  int status = 0;
  std::map<std::string, std::string> headers;  // names in lower case
  std::string body;    // without save_file; with one what came with another status, at most 64 KiB
  std::string digest;  // of the whole save_file
  int64_t size_bytes = 0;
  std::string sent_digest;  // with gzip_of: what has gone out
  int64_t sent_bytes = 0;
  std::string url;  // the URL that responded; set by follow_redirects()
};

class HttpClient {
 public:
  virtual ~HttpClient() = default;
  /// Does not follow redirects; engine/images/registry/redirects.h does.
  /// Any status is an answer. Errors: kUnavailable: no connection came about; kForbidden: the server's
  /// certificate does not do; kTimeout: the connection broke or stood still, what had come stays in
  /// save_file; kTooLarge: more than limit_bytes; kCancelled: halted.
  virtual Task<Result<HttpResponse>> round_trip(HttpClientRequest request) = 0;
  /// Addresses of a host name; none when it has none.
  virtual Task<std::vector<std::string>> resolve(std::string host) = 0;
};

}  // namespace panal
