// The client for HTTP requests to registries and other external servers. The daemon's implementation sends
// each request from a sandboxed process.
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
#include "io/cancel_token.h"

namespace panal {

struct HttpClientRequest {
  std::string method = "GET", url;
  std::map<std::string, std::string> headers;
  std::string body;
  std::string send_file;  // Sent instead of `body`.
  std::string
      uncompressed_digest;  // If set, send_file is compressed while it is sent, and must have this digest.
  std::string save_file;    // Receives the body of a 200 or 206 response; empty for HttpResponse::body.
  bool resume = false;      // Request only the part that save_file lacks.
  int64_t limit_bytes = 1 << 20;  // Of the response body, including a resumed part.
  bool skip_verify = false;       // Accept any TLS certificate.
  std::string certs_dir;          // Additional CAs (*.crt) and client certificates (*.cert, *.key).
  // Reports the bytes sent or received so far. A file that is compressed on the fly counts with its
  // uncompressed size.
  std::function<void(int64_t bytes)> progress;
  std::chrono::seconds response_timeout{60};  // Counted from the end of the request.
  std::shared_ptr<CancelToken> cancel;
  // In PEM: the only CAs to trust, which replace the system's and those in certs_dir, and the client's
  // certificate and key.
  std::string ca_bundle, certificate, key;
  // The certificate directory of the URL's host, if a registry has referred the client to another host. Its
  // CAs are trusted in addition to those in certs_dir, and its client certificates are ignored.
  std::string host_certs_dir;
  bool skip_proxy = false;  // Connect directly, whatever the daemon's proxy settings are.
  // If these are set, `url` is smtp:// or smtps://, and `body` is a mail message.
  std::string mail_from;
  std::vector<std::string> mail_to;
};

struct HttpResponse {
  int status = 0;
  std::map<std::string, std::string> headers;  // Names are lowercase.
  std::string body;                            // With save_file, only the first 64 KiB of an error response.
  std::string digest;                          // Of the whole save_file.
  int64_t size_bytes = 0;
  std::string sent_digest;  // Of the compressed upload.
  int64_t sent_bytes = 0;
  std::string url;  // The URL that responded; set by follow_redirects().
};

class HttpClient {
 public:
  virtual ~HttpClient() = default;
  // Sends one request and does not follow redirects; see follow_redirects(). Any HTTP status is a success.
  // The errors are:
  //   kUnavailable  No connection could be established.
  //   kForbidden    The server's certificate was rejected.
  //   kTimeout      The connection broke or stalled. The received data stays in save_file.
  //   kTooLarge     The body exceeds limit_bytes.
  //   kCancelled    The request was cancelled.
  virtual Task<Result<HttpResponse>> round_trip(HttpClientRequest request) = 0;
  // Returns the addresses of a host name, or an empty list if the lookup fails.
  virtual Task<std::vector<std::string>> resolve(std::string host) = 0;
};

}  // namespace panal
