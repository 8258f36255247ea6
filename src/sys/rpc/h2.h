// One HTTP/2 connection carrying gRPC calls, on nghttp2. Both sides. The connection runs until its stream
// fails or close().
//
// Owned through shared_ptr by whoever uses it (a pool entry, or the server) and by its own reader and writer.
// Limits: 1 MiB of unread data per stream (HTTP/2 flow control holds the peer), 256 KiB queued for sending,
// and those of H2Limits.
#pragma once
#include <deque>
#include <map>
#include <memory>

#include "io/event.h"
#include "io/rpc/transport.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

struct nghttp2_session;

namespace panal {

/// What a peer may make this side hold.
struct H2Limits {
  size_t message_bytes = 64 << 20;
  uint32_t streams = 1000;
  size_t buffered_bytes = SIZE_MAX;  // of all streams, unread: the call that goes beyond is broken off
  size_t read_bytes = 64 << 10;      // at once, into a buffer that lasts as long as the connection
};

struct H2Stream {
  int32_t id = 0;
  std::multimap<std::string, std::string> headers;  // of the request: all but HTTP's and gRPC's own
  std::string path, out;  // out: framed bytes; nghttp2 has taken those before `taken`
  size_t out_offset = 0;
  size_t header_bytes = 0;  // received so far
  std::string partial;      // received bytes of an unfinished message
  std::deque<std::string> inbox;
  size_t unconsumed = 0;  // bytes of inbox and partial that flow control still counts
  size_t buffered = 0;    // bytes of inbox and partial
  bool remote_done = false, local_done = false, closed = false, deferred = false;
  int grpc_status = -1;  // of the peer's trailers
  std::string grpc_message;
  int reply_status = -1;  // server: trailers to send once `out` is empty
  std::string reply_message, reply_details;
  bool handler_finished = false;  // for the server's handler
  bool reading_stopped = false;   // nobody reads it any more
  Event event;
};

class H2Connection : public std::enable_shared_from_this<H2Connection> {
 public:
  enum class Side { kClient, kServer };
  H2Connection(AsioLoop& loop, std::shared_ptr<Stream> stream, Side side, H2Limits limits = {});
  ~H2Connection();

  /// Who is at the other end, by its certificate.
  Peer peer;
  /// Server: called for each new stream once its headers are there.
  std::function<void(std::shared_ptr<H2Stream>)> on_stream;
  /// As RpcStream's.
  std::function<void(Duration)> set_keepalive;
  /// Reads until the connection ends.
  Task<void> run();
  void close();
  bool is_closed() const { return closed_; }

  Result<std::shared_ptr<H2Stream>> open(const std::string& authority, const std::string& path,
                                         const std::multimap<std::string, std::string>& headers = {});
  Task<Result<std::optional<std::string>>> read(std::shared_ptr<H2Stream> stream);
  Task<Result<>> write(std::shared_ptr<H2Stream> stream, std::string message);
  void finish(H2Stream& stream);                         // client: half close
  void reply(H2Stream& stream, const Result<>& result);  // server: trailers
  void reply(H2Stream& stream, int status, std::string message, std::string details = {});
  void cancel(H2Stream& stream);
  void stop_reading(H2Stream& stream);
  Task<void> wait_closed(std::shared_ptr<H2Stream> stream);
  void start_response(H2Stream& stream);

 private:
  friend struct Callbacks;
  void flush();
  void return_flow_credit(H2Stream& stream, size_t bytes);
  void release_buffered(H2Stream& stream, size_t bytes);
  Task<void> write_loop();
  void resume(H2Stream& stream);

  AsioLoop& loop_;
  std::shared_ptr<Stream> stream_;
  Side side_;
  H2Limits limits_;
  nghttp2_session* session_ = nullptr;
  std::map<int32_t, std::shared_ptr<H2Stream>> streams_;
  std::string outgoing_;
  Event output_ready_;
  Scope scope_;
  bool closed_ = false;
  size_t buffered_ = 0;  // by streams that are open
};

/// gRPC status codes for ours and back (grpc.io/docs/guides/status-codes).
int grpc_status_of(Code code);
Code code_of_grpc(int status);

}  // namespace panal
