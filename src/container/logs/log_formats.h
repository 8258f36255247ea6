// A container's output as other programs take it. Pure, but for the daemon's time zone.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/time.h"
#include "model/container.h"

namespace panal {

struct LogEntry {
  WallTime time;
  bool is_stderr = false, partial = false;  // partial: the line goes on in the next entry
  std::string text;                         // without its newline
};

/// What every entry of a container's journal has.
std::map<std::string, std::string> journal_fields(const Container& c);
/// An entry in journald's native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL).
std::string journal_record(const std::map<std::string, std::string>& fields, const LogEntry& entry);

struct SyslogOptions {
  std::string format;  // "", rfc3164, rfc5424, rfc5424micro
  int facility = 3, pid = 0;
  std::string tag, hostname;
};
SyslogOptions syslog_options(const Container& c, const std::string& hostname, int pid);
std::string syslog_record(const SyslogOptions& options, const LogEntry& entry);

/// What every entry of a container has, as the begin of a JSON object.
std::string gelf_fields(const Container& c, const std::string& hostname);
/// An entry in Graylog's format 1.1.
std::string gelf_record(const std::string& fields, const LogEntry& entry);

struct FluentdSource {
  std::string tag;
  std::map<std::string, std::string> fields;
};
FluentdSource fluentd_source(const Container& c);
/// One piece of a line that is longer than an entry; they have the id in common.
struct PartialMessage {
  std::string id;
  int number = 0;  // from 1
  bool last = false;
};
/// An event of Fluentd's forward protocol, in MessagePack. Fluentd answers an event with a `chunk` by naming
/// it.
std::string fluentd_record(const FluentdSource& source, const LogEntry& entry,
                           const std::optional<PartialMessage>& partial, bool nanoseconds,
                           const std::string& chunk);

}  // namespace panal
