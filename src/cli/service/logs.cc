// Implements `service logs`, which prefixes each line with its task and node.
#include <algorithm>
#include <cstdio>

#include "base/fd.h"
#include "cli/attach/stream_copier.h"
#include "cli/format/values.h"
#include "cli/service/commands.h"
#include "cli/service/tasks.h"
#include "cli/terminal/stdio.h"

namespace panal::cli {

namespace {

// The attributes that the daemon puts before each line, such as
// "com.docker.swarm.node.id=x,com.docker.swarm.task.id=y".
struct LogDetails {
  std::string node, service, task, others;
};

LogDetails parse_details(const std::string& text) {
  LogDetails out;
  std::vector<std::string> others;
  for (const auto& pair : split(text, ',')) {
    const size_t equals = std::min(pair.find('='), pair.size());
    const std::string key = pair.substr(0, equals),
                      value = url_decode(pair.substr(std::min(equals + 1, pair.size())));
    if (key == "com.docker.swarm.node.id")
      out.node = value;
    else if (key == "com.docker.swarm.service.id")
      out.service = value;
    else if (key == "com.docker.swarm.task.id")
      out.task = value;
    else
      others.push_back(pair);
  }
  out.others = join(others, ",");
  return out;
}

class PrefixCache {
 public:
  PrefixCache(Session& session, size_t slots)
      : session_(session), names_(session.client), slot_width_(std::to_string(slots).size()) {}

  // Returns a prefix such as "web.1.abcdef123456@node1    | ".
  const std::string& prefix_for(const LogDetails& origin) {
    std::string& prefix = prefixes_[origin.task];
    if (!prefix.empty()) return prefix;
    const bool resolve = !session_.args.get_bool("no-resolve");
    const auto task = session_.client.get("/tasks/" + origin.task);
    std::string name = origin.service, padding(slot_width_, ' ');
    if (task) {
      name = names_.task_name(*task, resolve);
      const std::string slot = string_at(*task, {"Slot"});
      padding.resize(slot.size() < slot_width_ ? slot_width_ - slot.size() : 0);
    }
    if (!session_.args.get_bool("no-task-ids"))
      name += "." + (session_.args.get_bool("no-trunc") ? origin.task : short_id(origin.task));
    prefix = name + "@" + (resolve ? names_.node_name(origin.node) : origin.node) + padding + "    | ";
    return prefix;
  }

 private:
  Session& session_;
  NameResolver names_;
  size_t slot_width_;
  std::map<std::string, std::string> prefixes_;
};

// Splits the multiplexed stream into frames, and prints each as one prefixed line.
class LogPrinter {
 public:
  LogPrinter(Session& session, PrefixCache& prefixes) : session_(session), prefixes_(prefixes) {}

  bool feed(std::string_view data) {
    buffer_ += data;
    for (;;) {
      if (buffer_.size() < 8) return true;
      size_t size = 0;
      for (size_t i = 4; i < 8; ++i) size = size << 8 | static_cast<uint8_t>(buffer_[i]);
      if (buffer_.size() < 8 + size) return true;
      if (!print_line(buffer_[0], buffer_.substr(8, size))) return false;
      buffer_.erase(0, 8 + size);
    }
  }
  const std::string& error() const { return error_; }

 private:
  bool print_line(char stream, std::string text) {
    if (stream == 3) {
      error_ = text;
      return false;
    }
    std::string time;
    if (session_.args.get_bool("timestamps")) time = take_field(text) + " ";
    const LogDetails origin = parse_details(take_field(text));
    const std::string details =
        session_.args.get_bool("details") && !origin.others.empty() ? origin.others + " " : "";
    const std::string line = time + prefixes_.prefix_for(origin) + details + text;
    write_or_exit(stream == 2 ? 2 : 1, line);
    return true;
  }
  static std::string take_field(std::string& text) {
    const size_t space = std::min(text.find(' '), text.size());
    const std::string field = text.substr(0, space);
    text.erase(0, space + 1);
    return field;
  }

  Session& session_;
  PrefixCache& prefixes_;
  std::string buffer_, error_;
};

}  // namespace

Result<int> show_service_logs(Session& session) {
  const std::string name = session.args.positional[0];
  std::string path = "/services/", id = name;
  bool has_tty = false;
  size_t slots = 1;
  if (const auto service = session.client.get(service_path(name))) {
    id = string_at(*service, {"ID"});
    has_tty = string_at(*service, {"Spec", "TaskTemplate", "ContainerSpec", "TTY"}) == "true";
    slots = static_cast<size_t>(int_at(*service, {"Spec", "Mode", "Replicated", "Replicas"}));
  } else if (const auto task = session.client.get("/tasks/" + url_encode(name))) {
    path = "/tasks/";
    has_tty = string_at(*task, {"Spec", "ContainerSpec", "TTY"}) == "true";
    slots = static_cast<size_t>(int_at(*task, {"Slot"}));
  } else {
    return fail(Code::kNotFound, service.error().code == Code::kNotFound ? "no such task or service: " + name
                                                                         : service.error().message);
  }
  const bool raw = session.args.get_bool("raw") || has_tty;
  TRY(const std::string time_range, make_time_query(session.args));
  std::string query =
      path + id + "/logs?stdout=1&stderr=1&tail=" + url_encode(session.args.get("tail")) + time_range;
  if (!raw || session.args.get_bool("details")) query += "&details=1";
  for (const char* flag : {"follow", "timestamps"})
    if (session.args.get_bool(flag)) query += "&" + std::string(flag) + "=1";
  PrefixCache prefixes(session, slots);
  LogPrinter printer(session, prefixes);
  StreamCopier copier(!has_tty);
  TRYV(session.client.stream(
      "GET", query, [&](std::string_view data) { return raw ? copier.feed(data) : printer.feed(data); }));
  const std::string error = raw ? copier.error() : printer.error();
  if (!error.empty()) return fail(Code::kInternal, error);
  return 0;
}

}  // namespace panal::cli
