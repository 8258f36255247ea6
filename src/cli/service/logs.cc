// Logs of a service or one of its tasks: before each line whose it is.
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

/// The details that the engine puts before each line: "com.docker.swarm.node.id=x,...task.id=y ".
struct Details {
  std::string node, service, task, others;
};

Details read_details(const std::string& text) {
  Details out;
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

class Prefixes {
 public:
  Prefixes(Session& s, size_t slots) : s_(s), names_(s.engine), width_(std::to_string(slots).size()) {}

  /// "web.1.abcdef123456@node1    | ".
  const std::string& of(const Details& from) {
    std::string& known = known_[from.task];
    if (!known.empty()) return known;
    const bool resolve = !s_.args.on("no-resolve");
    const auto task = s_.engine.get("/tasks/" + from.task);
    std::string name = from.service, padding(width_, ' ');
    if (task) {
      name = names_.task(*task, resolve);
      const std::string slot = text_at(*task, {"Slot"});
      padding.resize(slot.size() < width_ ? width_ - slot.size() : 0);
    }
    if (!s_.args.on("no-task-ids")) name += "." + (s_.args.on("no-trunc") ? from.task : short_id(from.task));
    known = name + "@" + (resolve ? names_.node(from.node) : from.node) + padding + "    | ";
    return known;
  }

 private:
  Session& s_;
  SwarmNames names_;
  size_t width_;
  std::map<std::string, std::string> known_;
};

/// Lines out of frames.
class Lines {
 public:
  Lines(Session& s, Prefixes& prefixes) : s_(s), prefixes_(prefixes) {}

  bool take(std::string_view data) {
    rest_ += data;
    for (;;) {
      if (rest_.size() < 8) return true;
      size_t size = 0;
      for (size_t i = 4; i < 8; ++i) size = size << 8 | static_cast<uint8_t>(rest_[i]);
      if (rest_.size() < 8 + size) return true;
      if (!line(rest_[0], rest_.substr(8, size))) return false;
      rest_.erase(0, 8 + size);
    }
  }
  const std::string& error() const { return error_; }

 private:
  bool line(char stream, std::string text) {
    if (stream == 3) {
      error_ = text;
      return false;
    }
    std::string time;
    if (s_.args.on("timestamps")) time = take_word(text) + " ";
    const Details from = read_details(take_word(text));
    const std::string details = s_.args.on("details") && !from.others.empty() ? from.others + " " : "";
    const std::string whole = time + prefixes_.of(from) + details + text;
    write_or_exit(stream == 2 ? 2 : 1, whole);
    return true;
  }
  static std::string take_word(std::string& text) {
    const size_t space = std::min(text.find(' '), text.size());
    const std::string word = text.substr(0, space);
    text.erase(0, space + 1);
    return word;
  }

  Session& s_;
  Prefixes& prefixes_;
  std::string rest_, error_;
};

}  // namespace

Result<int> show_service_logs(Session& s) {
  const std::string name = s.args.words[0];
  std::string path = "/services/", id = name;
  bool is_terminal = false;
  size_t slots = 1;
  if (const auto service = s.engine.get(service_path(name))) {
    id = text_at(*service, {"ID"});
    is_terminal = text_at(*service, {"Spec", "TaskTemplate", "ContainerSpec", "TTY"}) == "true";
    slots = static_cast<size_t>(number_at(*service, {"Spec", "Mode", "Replicated", "Replicas"}));
  } else if (const auto task = s.engine.get("/tasks/" + url_encode(name))) {
    path = "/tasks/";
    is_terminal = text_at(*task, {"Spec", "ContainerSpec", "TTY"}) == "true";
    slots = static_cast<size_t>(number_at(*task, {"Slot"}));
  } else {
    return fail(Code::kNotFound, service.error().code == Code::kNotFound ? "no such task or service: " + name
                                                                         : service.error().message);
  }
  const bool raw = s.args.on("raw") || is_terminal;
  TRY(const std::string times, time_query(s.args));
  std::string query = path + id + "/logs?stdout=1&stderr=1&tail=" + url_encode(s.args.get("tail")) + times;
  if (!raw || s.args.on("details")) query += "&details=1";
  for (const char* flag : {"follow", "timestamps"})
    if (s.args.on(flag)) query += "&" + std::string(flag) + "=1";
  Prefixes prefixes(s, slots);
  Lines lines(s, prefixes);
  Frames frames(!is_terminal);
  TRYV(s.engine.stream("GET", query,
                       [&](std::string_view data) { return raw ? frames.take(data) : lines.take(data); }));
  const std::string error = raw ? frames.error() : lines.error();
  if (!error.empty()) return fail(Code::kInternal, error);
  return 0;
}

}  // namespace panal::cli
