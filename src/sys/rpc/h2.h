// The client or server side of one HTTP/2 connection that carries gRPC calls, built on nghttp2. It runs until
// its stream fails or close() is called. Its users and its own read and write loops share ownership.
//
// Flow control limits each stream to 1 MiB of unread data, and a writer waits once 256 KiB are queued.
// H2Limits has the other limits. An idle connection holds no large buffer, because a leader has a connection
// to every node.
#pragma once
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "io/event.h"
#include "io/rpc/transport.h"
#include "io/stream.h"
#include "sys/loop/asio_loop.h"

struct nghttp2_session;

namespace panal {

// Bounds the memory that a peer can make this side use.
struct H2Limits {
  size_t message_bytes = 64 << 20;
  uint32_t streams = 1000;
  size_t buffered_bytes = SIZE_MAX;  // Unread data of all streams. The call that exceeds it is reset.
  size_t read_bytes = 64 << 10;      // The size of the read buffer of a busy connection.
};

struct H2Stream {
  int32_t id = 0;
  // The request's headers, except those of HTTP/2 and gRPC.
  std::multimap<std::string, std::string> headers;
  std::string path;
  std::list<std::string> out;  // Framed messages in chunks. The first chunk is sent up to out_offset.
  size_t out_offset = 0;
  size_t queued = 0;  // Bytes in `out` after out_offset.
  size_t unsent = 0;  // Bytes in `out` and in the connection's output that the socket has not accepted.
  size_t max_unsent = SIZE_MAX;  // A writer waits while `unsent` exceeds it.
  size_t header_bytes = 0;       // Received so far.
  std::string prefix, partial;   // The received parts of an incomplete message.
  std::deque<std::string> inbox;
  size_t unconsumed = 0;  // Bytes of inbox and partial that flow control still counts.
  size_t buffered = 0;    // All bytes of inbox and partial.
  // `deferred` means that nghttp2 found `out` empty, and sends no more data until resume().
  bool remote_done = false, local_done = false, closed = false, deferred = false;
  int grpc_status = -1;  // From the peer's trailers.
  std::string grpc_message;
  int reply_status = -1;  // On the server, the trailers to send once `out` is empty.
  std::string reply_message, reply_details;
  bool handler_finished = false;  // Until it is set, GrpcWire cancels the handler if the stream closes.
  bool reading_stopped = false;
  Event event;
};

class H2Connection : public std::enable_shared_from_this<H2Connection> {
 public:
  enum class Side { kClient, kServer };
  H2Connection(AsioLoop& loop, std::shared_ptr<Stream> stream, Side side, H2Limits limits = {});
  ~H2Connection();

  // The peer's identity, from its certificate.
  Peer peer;
  // On the server, called for each new stream once its headers have arrived.
  std::function<void(std::shared_ptr<H2Stream>)> on_stream;
  // Implements RpcStream::set_keepalive().
  std::function<void(Duration)> set_keepalive;
  // Reads until the connection closes.
  Task<void> run();
  void close();
  bool is_closed() const { return closed_; }

  // Starts a call on a client. `path` is the gRPC method.
  Result<std::shared_ptr<H2Stream>> open(const std::string& authority, const std::string& path,
                                         const std::multimap<std::string, std::string>& headers = {});
  // Returns the next message, or nullopt once the peer has finished without an error.
  Task<Result<std::optional<std::string>>> read(std::shared_ptr<H2Stream> stream);
  // Queues a message. It first waits while the stream has too much unsent data.
  Task<Result<>> write(std::shared_ptr<H2Stream> stream, std::string message);
  void finish(H2Stream& stream);                         // Half-closes a client's stream.
  void reply(H2Stream& stream, const Result<>& result);  // Sends a server's trailers.
  void reply(H2Stream& stream, int status, std::string message, std::string details = {});
  void cancel(H2Stream& stream);
  // Fails pending and later reads with kCancelled. The peer is not notified, and writes still work.
  void stop_reading(H2Stream& stream);
  // Also returns after stop_reading(), and on a client once the server has ended the call.
  Task<void> wait_closed(std::shared_ptr<H2Stream> stream);
  // Sends a server's response headers. Call it before write() or reply().
  void start_response(H2Stream& stream);

 private:
  friend struct Callbacks;
  // Frames that wait for the socket.
  struct Output {
    std::string frames;
    std::vector<std::pair<int32_t, size_t>> payloads;  // The stream ID and size of each DATA frame.
  };

  void flush();
  void release_unsent(const Output& written);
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
  Output outgoing_;
  Event output_ready_;
  Scope scope_;
  bool closed_ = false;
  size_t buffered_ = 0;  // The total of all open streams.
};

// These map between error codes and gRPC status codes (grpc.io/docs/guides/status-codes).
int grpc_status_of(Code code);
Code code_of_grpc(int status);

}  // namespace panal
