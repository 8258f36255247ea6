// Forwards a container's log to a log server, in order and including the lines written while no daemon ran.
// The container never waits for the server. Entries are lost if the server is unreachable until their file is
// rotated away.
//
// A chunk is one record of the log file, which may hold only a part of a line. The forwarder joins the chunks
// of a line before it sends them.
#pragma once
#include <deque>
#include <functional>

#include "container/logs/forwarding_options.h"
#include "container/logs/log_formats.h"
#include "engine/logs/line_joiner.h"
#include "engine/logs/log_reader.h"
#include "io/event.h"
#include "io/log_sink.h"
#include "io/loop.h"

namespace panal {

class LogForwarder {
 public:
  struct Options {
    std::string driver;
    std::string hostname;
    std::string log_path;
    std::string checkpoint_path;  // records how far the log has been sent
    OpenLogSink open_sink;
    std::function<bool()> should_stop;
    Event& wake_up;  // makes a retry check `should_stop`
  };
  // An encoded log entry.
  struct Message {
    std::vector<std::string> packets;
    std::string expected_ack;  // empty if the server sends none
  };
  using Encoder = std::function<Message(const LogEntry&)>;

  // `container` must outlive the forwarder.
  LogForwarder(Loop& loop, const Container& container, Options options);

  // Opens the log at the checkpoint.
  Task<void> open();
  // Sends all available lines. If the container has `exited`, that includes an unfinished line.
  Task<void> send_all(bool exited);

 private:
  using Joiner = LineJoiner<WallTime>;

  void trim_positions();
  void save_checkpoint();
  Task<Result<>> try_to_send(const Message& message);
  Task<void> send(const Message& message);

  Loop& loop_;
  const Container& container_;
  const Options options_;
  const LogTarget target_;
  Encoder encode_;
  LogReader reader_;
  std::deque<LogEntry> ready_;
  size_t to_skip_ = 0;  // entries after the checkpoint that were already sent
  Joiner joiner_;
  size_t chunk_count_ = 0;
  // The positions of the chunks since the oldest unfinished line.
  std::deque<std::pair<size_t, LogReader::Position>> positions_;
  std::unique_ptr<LogSink> sink_;
  MonoTime opened_;
  bool unreachable_ = false;
};

}  // namespace panal
