// Implements `service logs`, which prefixes each line with its task and node.
#include <algorithm>
#include <cstdio>

#include "base/fd.h"
#include "cli/attach/stream_copier.h"
#include "cli/format/values.h"
#include "cli/history/log_search.h"
#include "cli/options/filters.h"
#include "cli/service/commands.h"
#include "cli/service/list.h"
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

// Builds the line prefix of each task once, because it takes requests to look up the names.
class PrefixCache {
 public:
  // `slots` is the highest slot number. Prefixes with shorter numbers are padded to its width.
  PrefixCache(Session& session, size_t slots)
      : session_(session), names_(session.client), slot_width_(std::to_string(slots).size()) {}

  // Returns a prefix such as "web.1.abcdef123456@node1    | ".
  const std::string& prefix_for(const LogDetails& origin) {
    std::string& prefix = prefixes_[origin.task];
    if (!prefix.empty()) return prefix;
    const bool resolve = !session_.args.get_bool("no-resolve");
    const auto task = session_.client.tasks().inspect(origin.task);
    // If the task cannot be inspected, the prefix has the service's ID instead of the task's name.
    std::string name = origin.service, padding(slot_width_, ' ');
    if (task) {
      name = names_.task_name(*task, resolve);
      const std::string slot = task->slot == 0 ? "" : std::to_string(task->slot);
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
    while (auto frame = frames_.next_frame(data))
      if (!print_line(frame->stream, std::move(frame->payload))) return false;
    return true;
  }
  const std::string& error() const { return error_; }

 private:
  // Prints one frame, which has the form "[TIMESTAMP ]DETAILS MESSAGE". Returns false if the frame is an
  // error from the daemon.
  bool print_line(client::StreamId stream, std::string text) {
    if (stream == client::StreamId::kSystemError) {
      error_ = text;
      return false;
    }
    std::string time;
    if (session_.args.get_bool("timestamps")) time = take_field(text) + " ";
    const LogDetails origin = parse_details(take_field(text));
    const std::string details =
        session_.args.get_bool("details") && !origin.others.empty() ? origin.others + " " : "";
    const std::string line = time + prefixes_.prefix_for(origin) + details + text;
    write_or_exit(stream == client::StreamId::kStderr ? 2 : 1, line);
    return true;
  }
  // Removes the text up to and including the first space, and returns it without the space.
  static std::string take_field(std::string& text) {
    const size_t space = std::min(text.find(' '), text.size());
    const std::string field = text.substr(0, space);
    text.erase(0, space + 1);
    return field;
  }

  Session& session_;
  PrefixCache& prefixes_;
  client::FrameReader frames_;
  std::string error_;
};

// The service or the single task whose logs the command shows.
struct LogSource {
  std::string id;
  bool is_task = false;
  bool has_tty = false;
  int64_t highest_slot = 0;
};

// Looks the name up as a service first, and then as a task.
Result<LogSource> find_log_source(const client::Client& client, const std::string& name) {
  const auto service = client.services().inspect(name);
  if (service)
    return LogSource{.id = service->id,
                     .has_tty = service->typed_spec.task.container.tty,
                     .highest_slot = service->is_job() ? 0 : service->slot_count()};
  if (const auto task = client.tasks().inspect(name))
    return LogSource{.id = name, .is_task = true, .has_tty = task->has_tty, .highest_slot = task->slot};
  if (service.error().code == Code::kNotFound)
    return fail(Code::kNotFound, "no such task or service: " + name);
  return fail(service.error());
}

}  // namespace

Result<int> show_service_logs(Session& session) {
  if (searches_log_history(session.args))
    return search_log_history(session.client, session.args, session.args.positional);
  TRY(const LogSource source, find_log_source(session.client, session.args.positional[0]));
  TRY(client::LogOptions options, parse_log_flags(session.args));
  // The stream of a TTY has no frames, so its lines cannot be attributed to tasks.
  const bool raw = session.args.get_bool("raw") || source.has_tty;
  if (!raw) options.details = true;  // The details name the task and the node.

  PrefixCache prefixes(session, static_cast<size_t>(source.highest_slot));
  LogPrinter printer(session, prefixes);
  StreamCopier copier(!source.has_tty);
  const client::BodySink sink = [&](std::string_view data) {
    return raw ? copier.feed(data) : printer.feed(data);
  };
  TRYV(source.is_task ? session.client.tasks().logs(source.id, options, sink)
                      : session.client.services().logs(source.id, options, sink));
  const std::string& error = raw ? copier.error() : printer.error();
  if (!error.empty()) return fail(Code::kInternal, error);
  return 0;
}

}  // namespace panal::cli
