// The request and the response lines of `panal-unpack fetch`. They are JSON on standard input and output,
// because the request contains credentials.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

// The reason for the kind "refused": a mail server has read the content, and rejected it permanently.
inline constexpr ErrorReason kMailRefused{"mail refused"};

// The serialized form of HttpClientRequest in io/http_client.h, which documents the shared fields.
struct FetchJob {
  std::string method, url, body;
  std::string send_file;  // If set, the request body is read from this file.
  std::string save_file;  // If set, the response body is written to this file.
  std::string certs_dir;
  // An empty directory that becomes the sandbox's root. Only the files for name resolution are added to it.
  std::string dir;
  std::map<std::string, std::string> headers;
  int64_t limit_bytes = 0;
  bool resume = false, skip_verify = false;
  // If set, send_file is a layer with this diff ID, and it is compressed with gzip while it is sent.
  std::string uncompressed_digest;
  int64_t response_timeout_seconds = 60;
  std::string ca_certificates, certificate, key;  // PEM
  std::string host_certs_dir;
  std::string proxy;  // a URL with an explicit port; empty for a direct connection
  std::string mail_from;
  std::vector<std::string> mail_to;
};
template <class A>
void fields(A& a, FetchJob& j) {
  a("method", j.method);
  a("url", j.url);
  a("body", j.body);
  a("send_file", j.send_file);
  a("save_file", j.save_file);
  a("certs_dir", j.certs_dir);
  a("dir", j.dir);
  a("headers", j.headers);
  a("limit_bytes", j.limit_bytes);
  a("resume", j.resume);
  a("skip_verify", j.skip_verify);
  a("gzip_of", j.uncompressed_digest);
  a("answer_seconds", j.response_timeout_seconds);
  a("authorities", j.ca_certificates);
  a("certificate", j.certificate);
  a("key", j.key);
  a("host_certs_dir", j.host_certs_dir);
  a("proxy", j.proxy);
  a.opt("mail_from", j.mail_from);
  a.opt("mail_to", j.mail_to);
}

struct FetchLine {
  int64_t progress_bytes = 0;  // set in every line except the last
  bool last = false;
  int status = 0;
  std::map<std::string, std::string> headers;
  std::string body, digest;
  int64_t size = 0;
  std::string sent_digest;
  int64_t sent_size = 0;
  std::string error, error_kind;  // `error_kind` is connect, verify, broken, large, refused or local
};
template <class A>
void fields(A& a, FetchLine& l) {
  a.opt("at", l.progress_bytes);
  a.opt("last", l.last);
  a.opt("status", l.status);
  a.opt("headers", l.headers);
  a.opt("body", l.body);
  a.opt("digest", l.digest);
  a.opt("size", l.size);
  a.opt("sent_digest", l.sent_digest);
  a.opt("sent_size", l.sent_size);
  a.opt("error", l.error);
  a.opt("kind", l.error_kind);
}

}  // namespace panal
