// A connection to a log collector such as journald, syslog, Graylog or Fluentd. sys/log implements it.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

class LogSink {
 public:
  virtual ~LogSink() = default;
  // Sends one entry. If `expected_ack` is not empty, it then waits until the peer sends that text. The sink
  // is unusable after an error.
  virtual Task<Result<>> send(std::string_view entry, std::string_view expected_ack) = 0;
};
// The address and connection options of a log collector.
struct LogAddress {
  std::string scheme, target;    // unix, unixgram, udp, tcp or tcp+tls; a path or "host:port".
  std::string delimiter = "\n";  // Follows each entry, except in datagrams.
  Duration write_timeout = 10s;  // For connecting, and for sending an entry.
  Duration ack_timeout = 10s;
  // For tcp+tls:
  std::string ca_file, certificate_file, key_file;  // Optional PEM files on this host.
  bool skip_verify = false;
  bool octet_counting = false;  // Prefix each entry with its length (RFC 5425).
};
using OpenLogSink = std::function<Task<Result<std::unique_ptr<LogSink>>>(LogAddress address)>;

}  // namespace panal
