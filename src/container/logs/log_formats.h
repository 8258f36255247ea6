// Encodes log entries in the wire formats of journald, syslog, GELF and Fluentd. The results depend only on
// the arguments and, for syslog, on the daemon's time zone.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "model/container.h"

namespace panal {

struct LogEntry {
  WallTime time;
  bool is_stderr = false, partial = false;  // a partial line continues in the next entry
  std::string text;                         // without the newline
};

// Returns the fields that all journal entries of a container share.
std::map<std::string, std::string> journal_fields(const Container& c);
// Encodes an entry in journald's native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL).
std::string journal_record(const std::map<std::string, std::string>& fields, const LogEntry& entry);

struct SyslogOptions {
  std::string format;  // "", rfc3164, rfc5424, rfc5424micro
  int facility = 3, pid = 0;
  std::string tag, hostname;
};
SyslogOptions syslog_options(const Container& c, const std::string& hostname, int pid);
std::string syslog_record(const SyslogOptions& options, const LogEntry& entry);

// Returns the fields that all entries of a container share, as a JSON object without its closing brace.
std::string gelf_fields(const Container& c, const std::string& hostname);
// Encodes an entry in GELF 1.1.
std::string gelf_record(const std::string& fields, const LogEntry& entry);

struct FluentdSource {
  std::string tag;
  std::map<std::string, std::string> fields;
};
FluentdSource fluentd_source(const Container& c);
// Marks an entry as one part of a long line. All parts of the line have the same ID.
struct PartialMessage {
  std::string id;
  int number = 0;  // starts at 1
  bool last = false;
};
// Encodes an event of Fluentd's forward protocol in MessagePack. If `chunk` is set, Fluentd acknowledges the
// event with that ID.
std::string fluentd_record(const FluentdSource& source, const LogEntry& entry,
                           const std::optional<PartialMessage>& partial, bool nanoseconds,
                           const std::string& chunk);

}  // namespace panal
