#include "container/logs/log_formats.h"

#include <ctime>

#include "base/json.h"
#include "base/text.h"
#include "container/logs/log_drivers.h"

namespace panal {

static std::string log_tag_of(const Container& c) {
  const std::string text = log_option(c.host.log_config.config, "tag");
  return expand_log_tag(text.empty() ? "{{.ID}}" : text, c).value_or(c.id.substr(0, 12));
}

// Converts `text` to a journal field name, which has at most 64 uppercase letters, digits and underscores,
// and does not begin with an underscore. The result may be empty.
static std::string journal_field_name(const std::string& text) {
  std::string out;
  for (char ch : upper(text)) {
    if (!((ch >= 'A' && ch <= 'Z') || (ch >= '0' && ch <= '9'))) ch = '_';
    if (!out.empty() || ch != '_') out += ch;
  }
  return out.substr(0, 64);
}

std::map<std::string, std::string> journal_fields(const Container& c) {
  std::map<std::string, std::string> out;
  // The attribute "tag" is left out here, because it becomes CONTAINER_TAG and SYSLOG_IDENTIFIER below.
  for (const auto& [key, value] : log_attributes(c))
    if (key != "tag" && !journal_field_name(key).empty()) out[journal_field_name(key)] = value;
  const std::string tag = log_tag_of(c);
  for (const auto& [key, value] : {std::pair<const char*, const std::string&>{"CONTAINER_ID_FULL", c.id},
                                   {"CONTAINER_NAME", c.name},
                                   {"CONTAINER_TAG", tag},
                                   {"SYSLOG_IDENTIFIER", tag},
                                   {"IMAGE_NAME", c.image_ref}})
    out[key] = value;
  out["CONTAINER_ID"] = c.id.substr(0, 12);
  return out;
}

// A field is "KEY=value\n". A value that contains a newline is written as "KEY\n", its length as a 64-bit
// little-endian number, the value and "\n".
static void append_field(std::string& out, const std::string& key, const std::string& value) {
  if (value.find('\n') == std::string::npos) {
    out += key + "=" + value + "\n";
    return;
  }
  out += key + "\n";
  for (int i = 0; i < 8; ++i) out += static_cast<char>(static_cast<uint64_t>(value.size()) >> (8 * i));
  out += value + "\n";
}

std::string journal_record(const std::map<std::string, std::string>& fields, const LogEntry& entry) {
  std::string out;
  append_field(out, "MESSAGE", entry.text);
  // The priorities are syslog's severities: 3 is "err" and 6 is "info".
  append_field(out, "PRIORITY", entry.is_stderr ? "3" : "6");
  append_field(out, "SYSLOG_TIMESTAMP", rfc3339_nano(entry.time));
  if (entry.partial) append_field(out, "CONTAINER_PARTIAL_MESSAGE", "true");
  for (const auto& [key, value] : fields) append_field(out, key, value);
  return out;
}

SyslogOptions syslog_options(const Container& c, const std::string& hostname, int pid) {
  // The default facility, 3, is "daemon".
  return {log_option(c.host.log_config.config, "syslog-format"),
          parse_syslog_facility(log_option(c.host.log_config.config, "syslog-facility")).value_or(3), pid,
          log_tag_of(c), hostname};
}

std::string syslog_record(const SyslogOptions& options, const LogEntry& entry) {
  const auto ns = entry.time.time_since_epoch().count();
  const std::time_t seconds = static_cast<std::time_t>(ns / 1'000'000'000);
  std::tm local{};
  ::localtime_r(&seconds, &local);
  const auto format_time = [&local](const char* format) {
    char text[64];
    return std::string(text, std::strftime(text, sizeof text, format, &local));
  };
  std::string zone = format_time("%z");
  if (zone.size() == 5) zone.insert(3, ":");
  // The PRI field is the facility times 8 plus the severity, which is 3 (err) or 6 (info).
  const std::string head = "<" + std::to_string(options.facility * 8 + (entry.is_stderr ? 3 : 6)) + ">",
                    pid = std::to_string(options.pid);
  if (options.format.starts_with("rfc5424")) {
    char micro[16] = "";
    if (options.format == "rfc5424micro")
      std::snprintf(micro, sizeof micro, ".%06d", static_cast<int>(ns % 1'000'000'000 / 1000));
    // RFC 5424: <PRI>VERSION TIMESTAMP HOSTNAME APP-NAME PROCID MSGID STRUCTURED-DATA MSG.
    return head + "1 " + format_time("%Y-%m-%dT%H:%M:%S") + micro + zone + " " + options.hostname + " " +
           options.tag + " " + pid + " " + options.tag + " - " + entry.text;
  }
  // The default format is that of the local syslog socket, which is RFC 3164 without the hostname.
  const std::string host = options.format == "rfc3164" ? " " + options.hostname : "";
  return head + format_time("%b %e %H:%M:%S") + host + " " + options.tag + "[" + pid + "]: " + entry.text;
}

std::string gelf_fields(const Container& c, const std::string& hostname) {
  const auto tag = [&c](const char* text) { return expand_log_tag(text, c).value_or(""); };
  JsonObject out{{"version", "1.1"},
                 {"host", to_utf8(hostname)},
                 {"_container_id", c.id},
                 {"_container_name", c.name},
                 {"_image_id", c.image_id},
                 {"_image_name", c.image_ref},
                 {"_command", to_utf8(tag("{{.Command}}"))},
                 {"_created", rfc3339(c.created)}};
  // GELF requires a leading underscore in the name of each additional field.
  for (const auto& [key, value] : log_attributes(c))
    out[key.starts_with('_') ? key : "_" + to_utf8(key)] = to_utf8(value);
  out["_tag"] = to_utf8(log_tag_of(c));
  std::string text = dump(out);
  text.pop_back();
  return text;
}

std::string gelf_record(const std::string& fields, const LogEntry& entry) {
  const int64_t ms = entry.time.time_since_epoch() / 1ms;
  char time[32];
  std::snprintf(time, sizeof time, "%lld.%03d", static_cast<long long>(ms / 1000),
                static_cast<int>(ms % 1000));
  // The level is a syslog severity: 3 is "err" and 6 is "info".
  return fields + ",\"short_message\":" + dump(Json(to_utf8(entry.text))) + ",\"timestamp\":" + time +
         ",\"level\":" + (entry.is_stderr ? "3}" : "6}");
}

FluentdSource fluentd_source(const Container& c) {
  FluentdSource out{log_tag_of(c), {{"container_id", c.id}, {"container_name", "/" + c.name}}};
  for (const auto& [key, value] : log_attributes(c)) out.fields[key] = value;
  return out;
}

// The following functions write MessagePack (github.com/msgpack/msgpack, spec.md).

static void append_number(std::string& out, uint64_t value, int bytes) {
  while (bytes-- > 0) out += static_cast<char>(value >> (8 * bytes));
}
// The type byte is the shortest that fits: fixstr (0xa0), str 8 (0xd9), str 16 (0xda) or str 32 (0xdb).
static void append_string(std::string& out, const std::string& text) {
  if (text.size() < 32) {
    out += static_cast<char>(0xa0 | text.size());
  } else if (text.size() < 256) {
    out += '\xd9';
    append_number(out, text.size(), 1);
  } else if (text.size() < 65536) {
    out += '\xda';
    append_number(out, text.size(), 2);
  } else {
    out += '\xdb';
    append_number(out, text.size(), 4);
  }
  out += text;
}
// The type byte is fixmap (0x80) for up to 15 entries, and map 16 (0xde) for more.
static void append_map(std::string& out, const std::map<std::string, std::string>& map) {
  if (map.size() < 16) {
    out += static_cast<char>(0x80 | map.size());
  } else {
    out += '\xde';
    append_number(out, map.size(), 2);
  }
  for (const auto& [key, value] : map) {
    append_string(out, key);
    append_string(out, value);
  }
}

std::string fluentd_record(const FluentdSource& source, const LogEntry& entry,
                           const std::optional<PartialMessage>& partial, bool nanoseconds,
                           const std::string& chunk) {
  auto fields = source.fields;
  fields["source"] = entry.is_stderr ? "stderr" : "stdout";
  fields["log"] = entry.text;
  if (partial) {
    fields["partial_message"] = "true";
    fields["partial_id"] = partial->id;
    fields["partial_ordinal"] = std::to_string(partial->number);
    fields["partial_last"] = partial->last ? "true" : "false";
  }
  const auto ns = static_cast<uint64_t>(std::max<int64_t>(entry.time.time_since_epoch().count(), 0));
  // An event is an array of three (0x93) or four (0x94) elements: tag, time, record and options. The time in
  // whole seconds is a uint 32 (0xce).
  std::string out(1, chunk.empty() ? '\x93' : '\x94');
  append_string(out, source.tag);
  if (nanoseconds) {
    out += "\xd7";  // fixext 8 of type 0, Fluentd's EventTime
    out += '\0';
    append_number(out, ns / 1'000'000'000, 4);
    append_number(out, ns % 1'000'000'000, 4);
  } else {
    out += '\xce';
    append_number(out, ns / 1'000'000'000, 4);
  }
  append_map(out, fields);
  if (!chunk.empty()) append_map(out, {{"chunk", chunk}});
  return out;
}

}  // namespace panal
