#include "sys/rpc/h2.h"

#include <nghttp2/nghttp2.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "base/log.h"
#include "base/text.h"

namespace panal {

// nghttp2 accepts headers of up to 64 KiB each. A request may have one for each line of a .dockerignore file.
static constexpr size_t kMaxHeaderBytes = 2 << 20;
static constexpr size_t kHeaderOverheadBytes = 128;
static constexpr size_t kMaxSentHeaderBytes = 16 << 20;
static constexpr size_t kStreamWindow = 1 << 20;
static constexpr size_t kConnectionWindow = 16 << 20;
static constexpr size_t kMaxQueued = 256 << 10;
// A connection uses its full read buffer only while each read returns at least this much.
static constexpr size_t kIdleReadBytes = 256;
static constexpr size_t kFrameHeaderBytes = 9;
static constexpr size_t kMaxFramePayloadBytes = 16 << 10;
// With its header, such a frame fills one TLS record, so a batch does not end in a record of a few bytes.
static constexpr size_t kSentPayloadBytes = kMaxFramePayloadBytes - kFrameHeaderBytes;
static constexpr size_t kMessagePrefixBytes = 5;
// The output for one write stops growing at this size: three TLS records, which the kernel can send as one
// packet. Without a limit, it would take the windows of all streams at once.
static constexpr size_t kOutputBatchBytes = 48 << 10;

// Works like malloc(), but a large block occupies memory only where it is written. nghttp2 allocates a buffer
// for a full frame in each session. DATA frames bypass it (see send_data), so only its first bytes are
// normally used. The heap may return pages that are already resident, and this function gives them back to
// the kernel until nghttp2 writes to them.
static void* allocate_on_demand(size_t size) {
  void* block = std::malloc(size);
  if (!block || size < kMaxFramePayloadBytes) return block;
  const auto page_bytes = static_cast<size_t>(::sysconf(_SC_PAGESIZE));
  void* first_page = block;
  if (std::align(page_bytes, page_bytes, first_page, size))
    (void)::madvise(first_page, size - size % page_bytes, MADV_DONTNEED);  // A failure only costs memory.
  return block;
}

static nghttp2_mem session_allocator() {
  return {.malloc = [](size_t size, void*) { return allocate_on_demand(size); },
          .free = [](void* block, void*) { std::free(block); },
          .calloc = [](size_t count, size_t size, void*) { return std::calloc(count, size); },
          .realloc = [](void* block, size_t size,
                        void*) { return block ? std::realloc(block, size) : allocate_on_demand(size); }};
}

// The numbers are gRPC's status codes. Those with another name are DEADLINE_EXCEEDED (4), ALREADY_EXISTS (6),
// PERMISSION_DENIED (7), RESOURCE_EXHAUSTED (8), FAILED_PRECONDITION (9) and UNKNOWN (2).
int grpc_status_of(Code code) {
  switch (code) {
    case Code::kInvalid:
      return 3;
    case Code::kTimeout:
      return 4;
    case Code::kNotFound:
      return 5;
    case Code::kConflict:
      return 6;
    case Code::kForbidden:
      return 7;
    case Code::kTooLarge:
      return 8;
    case Code::kNotModified:
      return 9;
    case Code::kUnsupported:
      return 12;
    case Code::kInternal:
      return 13;
    case Code::kUnavailable:
      return 14;
    case Code::kUnauthorized:
      return 16;
    case Code::kCancelled:
      return 1;
  }
  return 2;
}
// The array is indexed by gRPC status, and is the inverse of grpc_status_of().
Code code_of_grpc(int status) {
  static constexpr std::array<Code, 17> kCodes = {
      Code::kInternal, Code::kCancelled,   Code::kInternal,    Code::kInvalid,  Code::kTimeout,
      Code::kNotFound, Code::kConflict,    Code::kForbidden,   Code::kTooLarge, Code::kNotModified,
      Code::kInternal, Code::kInternal,    Code::kUnsupported, Code::kInternal, Code::kUnavailable,
      Code::kInternal, Code::kUnauthorized};
  return status >= 0 && status < 17 ? kCodes[static_cast<size_t>(status)] : Code::kInternal;
}

static nghttp2_nv header(std::string_view name, std::string_view value) {
  return {reinterpret_cast<uint8_t*>(const_cast<char*>(name.data())),
          reinterpret_cast<uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NONE};
}

// Moves bytes from `input` to `buffer` until that has `size` bytes. Returns false if the input ends first.
static bool fill_buffer(std::string& buffer, size_t size, std::string_view& input) {
  const std::string_view taken = input.substr(0, size - buffer.size());
  buffer += taken;
  input.remove_prefix(taken.size());
  return buffer.size() == size;
}

// Adds data to the stream's output. Small chunks are joined, and large ones are not copied.
static void queue_output(H2Stream& stream, std::string data) {
  if (data.empty()) return;
  stream.queued += data.size();
  stream.unsent += data.size();
  if (!stream.out.empty() && stream.out.back().size() + data.size() <= kSentPayloadBytes)
    stream.out.back() += data;
  else
    stream.out.push_back(std::move(data));
}

struct Callbacks {
  static H2Connection& self(void* user_data) { return *static_cast<H2Connection*>(user_data); }
  static std::shared_ptr<H2Stream> find(H2Connection& connection, int32_t id) {
    auto it = connection.streams_.find(id);
    return it == connection.streams_.end() ? nullptr : it->second;
  }

  // Creates the H2Stream of a new request on a server. A client creates its streams in open().
  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* user_data) {
    auto& connection = self(user_data);
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
      auto stream = std::make_shared<H2Stream>();
      stream->id = frame->hd.stream_id;
      connection.streams_[stream->id] = stream;
    }
    return 0;
  }
  static bool is_protocol_header(std::string_view name) {
    return name.starts_with(':') || name == "content-type" || name == "te" || name == "grpc-status" ||
           name == "grpc-message";
  }
  // Stores one header or trailer in its stream. A grpc-status that is not a number counts as UNKNOWN (2).
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* n, size_t nlen,
                       const uint8_t* v, size_t vlen, uint8_t, void* user_data) {
    auto stream = find(self(user_data), frame->hd.stream_id);
    if (!stream) return 0;
    const std::string_view name(reinterpret_cast<const char*>(n), nlen),
        value(reinterpret_cast<const char*>(v), vlen);
    stream->header_bytes += nlen + vlen + kHeaderOverheadBytes;
    // This resets the stream.
    if (stream->header_bytes > kMaxHeaderBytes) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    if (name == ":path")
      stream->path = std::string(value.substr(0, 256));
    else if (!is_protocol_header(name))
      stream->headers.emplace(name, value);
    if (name == "grpc-status") stream->grpc_status = static_cast<int>(parse_int(value).value_or(2));
    if (name == "grpc-message") stream->grpc_message = url_decode(value);
    return 0;
  }
  // Handles a complete frame: it notes the peer's end of the stream, and announces a new request.
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user_data) {
    auto& connection = self(user_data);
    auto stream = find(connection, frame->hd.stream_id);
    if (!stream) return 0;
    if ((frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS) &&
        frame->hd.flags & NGHTTP2_FLAG_END_STREAM)
      stream->remote_done = true;
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST &&
        connection.on_stream)
      connection.on_stream(stream);
    stream->event.notify(connection.loop_);
    return 0;
  }
  // Splits the payload of DATA frames into gRPC messages for the stream's inbox. It resets a stream that
  // exceeds the limits or sends a compressed message.
  static int on_data(nghttp2_session* session, uint8_t, int32_t id, const uint8_t* data, size_t size,
                     void* user_data) {
    auto& connection = self(user_data);
    auto stream = find(connection, id);
    if (!stream || stream->reply_status >= 0) {  // Data that arrives after the response is discarded.
      nghttp2_session_consume(session, id, size);
      return 0;
    }
    // Discarded data must still be consumed, or it would shrink the connection's window permanently.
    if (connection.buffered_ + size > connection.limits_.buffered_bytes) {
      nghttp2_session_consume(session, id, size);
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_ENHANCE_YOUR_CALM);
      return 0;
    }
    stream->buffered += size;
    connection.buffered_ += size;
    stream->unconsumed += size;
    // A client returns the connection's credit at once, so that an unread stream does not block the others.
    if (connection.side_ == H2Connection::Side::kClient) nghttp2_session_consume_connection(session, size);
    std::string_view input(reinterpret_cast<const char*>(data), size);
    // A gRPC message starts with a compression flag, which must be 0 here, and a 4-byte big-endian length.
    while (fill_buffer(stream->prefix, kMessagePrefixBytes, input)) {
      const auto* b = reinterpret_cast<const uint8_t*>(stream->prefix.data());
      const size_t length = static_cast<size_t>(b[1]) << 24 | static_cast<size_t>(b[2]) << 16 |
                            static_cast<size_t>(b[3]) << 8 | b[4];
      if (b[0] != 0 || length > connection.limits_.message_bytes) {
        nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_PROTOCOL_ERROR);
        return 0;
      }
      // A server allocates only for data that has arrived, because its peer chooses the number of streams.
      if (connection.side_ == H2Connection::Side::kClient && stream->partial.empty())
        stream->partial.reserve(std::min(length, kStreamWindow));
      if (!fill_buffer(stream->partial, length, input)) {
        // A message larger than the window could never arrive, so the credit for a large message is returned
        // as it comes in.
        if (length > kStreamWindow / 2 && stream->unconsumed > 0)
          connection.return_flow_credit(*stream, stream->unconsumed);
        break;
      }
      stream->inbox.push_back(std::exchange(stream->partial, {}));
      stream->prefix.clear();
    }
    stream->event.notify(connection.loop_);
    return 0;
  }
  static int on_close(nghttp2_session*, int32_t id, uint32_t, void* user_data) {
    auto& connection = self(user_data);
    auto stream = find(connection, id);
    if (!stream) return 0;
    // A server returns the connection's credit only for data that was read, so it returns the rest now.
    if (stream->unconsumed > 0 && connection.side_ == H2Connection::Side::kServer)
      nghttp2_session_consume_connection(connection.session_, std::exchange(stream->unconsumed, 0));
    connection.release_buffered(*stream, stream->buffered);
    stream->partial.clear();  // The rest of the message will never arrive.
    stream->closed = stream->remote_done = true;
    stream->event.notify(connection.loop_);
    connection.streams_.erase(id);
    return 0;
  }
  // Returns the payload size of a stream's next DATA frame. nghttp2 then calls send_data().
  static ssize_t read_output(nghttp2_session* session, int32_t, uint8_t*, size_t length, uint32_t* flags,
                             nghttp2_data_source* source, void*) {
    auto* stream = static_cast<H2Stream*>(source->ptr);
    const size_t n = std::min({length, stream->queued, kSentPayloadBytes});
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (n < stream->queued) return static_cast<ssize_t>(n);
    // This frame empties the output. A server that has replied ends the stream with trailers, and a client
    // that has finished ends it with this frame. An open stream without data is deferred until resume().
    if (stream->reply_status >= 0) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const std::string status = std::to_string(stream->reply_status);
      const std::string message = url_encode(stream->reply_message);
      const std::string details = base64_encode(stream->reply_details);
      std::vector<nghttp2_nv> trailers = {header("grpc-status", status), header("grpc-message", message)};
      if (!details.empty()) trailers.push_back(header("grpc-status-details-bin", details));
      nghttp2_submit_trailer(session, stream->id, trailers.data(), trailers.size());
      return static_cast<ssize_t>(n);
    }
    if (stream->local_done) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      return static_cast<ssize_t>(n);
    }
    if (n == 0) {
      stream->deferred = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    return static_cast<ssize_t>(n);
  }
  // Copies a DATA frame directly from the stream to the connection's output. After a pause, write_loop()
  // flushes again. nghttp2 sends other frames first, so a pause never delays a reset.
  static int send_data(nghttp2_session*, nghttp2_frame*, const uint8_t* frame_header, size_t length,
                       nghttp2_data_source* source, void* user_data) {
    auto& connection = self(user_data);
    auto& stream = *static_cast<H2Stream*>(source->ptr);
    std::string& frames = connection.outgoing_.frames;
    if (stream.queued >= kOutputBatchBytes) frames.reserve(kOutputBatchBytes + kFrameHeaderBytes + length);
    frames.append(reinterpret_cast<const char*>(frame_header), kFrameHeaderBytes);
    for (size_t remaining = length; remaining > 0;) {
      const auto chunk = std::string_view(stream.out.front()).substr(stream.out_offset, remaining);
      frames += chunk;
      remaining -= chunk.size();
      stream.out_offset += chunk.size();
      if (stream.out_offset < stream.out.front().size()) continue;
      stream.out.pop_front();
      stream.out_offset = 0;
    }
    connection.outgoing_.payloads.emplace_back(stream.id, length);
    stream.queued -= length;
    if (stream.queued == 0) stream.event.notify(connection.loop_);
    return frames.size() < kOutputBatchBytes ? 0 : NGHTTP2_ERR_PAUSE;
  }
};

H2Connection::H2Connection(AsioLoop& loop, std::shared_ptr<Stream> stream, Side side, H2Limits limits)
    : loop_(loop), stream_(std::move(stream)), side_(side), limits_(limits) {
  nghttp2_session_callbacks* callbacks;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, &Callbacks::on_begin_headers);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, &Callbacks::on_header);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, &Callbacks::on_frame);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &Callbacks::on_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &Callbacks::on_close);
  nghttp2_session_callbacks_set_send_data_callback(callbacks, &Callbacks::send_data);
  nghttp2_option* option;
  nghttp2_option_new(&option);
  // Flow control credit is returned as messages are read, so that a slow reader slows the peer down.
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_option_set_max_send_header_block_length(option, kMaxSentHeaderBytes);
  nghttp2_mem allocator = session_allocator();  // The session copies it.
  if (side == Side::kClient)
    nghttp2_session_client_new3(&session_, callbacks, this, option, &allocator);
  else
    nghttp2_session_server_new3(&session_, callbacks, this, option, &allocator);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 2> settings = {
      nghttp2_settings_entry{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits_.streams},
      nghttp2_settings_entry{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindow}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kConnectionWindow);
}
H2Connection::~H2Connection() { nghttp2_session_del(session_); }

// Moves nghttp2's pending frames to the output and wakes write_loop().
void H2Connection::flush() {
  if (closed_) return;  // The streams that nghttp2 would read from are gone.
  for (;;) {
    const uint8_t* data;
    const ssize_t n = nghttp2_session_mem_send(session_, &data);
    if (n <= 0) break;
    outgoing_.frames.append(reinterpret_cast<const char*>(data), static_cast<size_t>(n));
  }
  if (!outgoing_.frames.empty()) output_ready_.notify(loop_);
}

// Returns true while too much data waits for nghttp2, or more than `max_unsent` waits for the socket.
static bool is_write_blocked(const H2Stream& stream) {
  return stream.queued > kMaxQueued || stream.unsent > stream.max_unsent;
}

// Accounts for the payloads that the socket has accepted, and wakes the writers that this unblocks.
void H2Connection::release_unsent(const Output& written) {
  for (const auto& [id, bytes] : written.payloads) {
    const auto it = streams_.find(id);
    if (it == streams_.end()) continue;
    H2Stream& stream = *it->second;
    const bool was_blocked = is_write_blocked(stream);
    stream.unsent -= bytes;
    if (was_blocked && !is_write_blocked(stream)) stream.event.notify(loop_);
  }
}

Task<void> H2Connection::write_loop() {
  auto self = shared_from_this();
  while (!closed_) {
    if (outgoing_.frames.empty()) {
      (void)co_await output_ready_.wait(loop_);
      continue;
    }
    const Output output = std::exchange(outgoing_, {});
    auto sent = co_await stream_->write(output.frames);
    if (!sent) break;
    release_unsent(output);
    flush();
  }
  close();
}

Task<void> H2Connection::run() {
  auto self = shared_from_this();
  flush();
  scope_.spawn(write_loop());
  std::array<char, kIdleReadBytes> idle_buffer{};
  std::unique_ptr<char[]> busy_buffer;
  while (!closed_) {
    const std::span<char> chunk =
        busy_buffer ? std::span<char>(busy_buffer.get(), limits_.read_bytes) : std::span<char>(idle_buffer);
    auto n = co_await stream_->read(chunk);
    if (!n || *n == 0) break;
    if (closed_) break;
    if (nghttp2_session_mem_recv(session_, reinterpret_cast<const uint8_t*>(chunk.data()), *n) < 0) break;
    // A read that fills the small buffer switches to the large one, and a shorter read frees that again.
    if (*n < kIdleReadBytes)
      busy_buffer.reset();
    else if (!busy_buffer)
      busy_buffer = std::make_unique_for_overwrite<char[]>(limits_.read_bytes);
    flush();
    // After a protocol error nghttp2 ends the session without an error code, and leaves the streams open.
    if (!closed_ && !nghttp2_session_want_read(session_) && !nghttp2_session_want_write(session_)) break;
  }
  close();
  co_await scope_.join();
}

void H2Connection::close() {
  if (closed_) return;
  closed_ = true;
  stream_->close();
  output_ready_.notify(loop_);
  for (auto& [id, stream] : std::exchange(streams_, {})) {
    stream->closed = stream->remote_done = true;
    stream->event.notify(loop_);
  }
}

// Makes nghttp2 read the stream's output again if read_output() had deferred it, and flushes.
void H2Connection::resume(H2Stream& stream) {
  if (stream.deferred) {
    stream.deferred = false;
    nghttp2_session_resume_data(session_, stream.id);
  }
  flush();
}

Result<std::shared_ptr<H2Stream>> H2Connection::open(
    const std::string& authority, const std::string& path,
    const std::multimap<std::string, std::string>& extra_headers) {
  if (closed_) return fail(Code::kUnavailable, "connection closed");
  auto stream = std::make_shared<H2Stream>();
  stream->path = path;
  std::vector<nghttp2_nv> headers = {header(":method", "POST"),
                                     header(":scheme", "https"),
                                     header(":path", path),
                                     header(":authority", authority),
                                     header("content-type", "application/grpc"),
                                     header("te", "trailers")};
  for (const auto& [name, value] : extra_headers) headers.push_back(header(name, value));
  nghttp2_data_provider provider{{.ptr = stream.get()}, &Callbacks::read_output};
  stream->id = nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &provider, nullptr);
  if (stream->id < 0) return fail(Code::kUnavailable, std::string("http2: ") + nghttp2_strerror(stream->id));
  streams_[stream->id] = stream;
  flush();
  return stream;
}

void H2Connection::start_response(H2Stream& stream) {
  if (closed_ || stream.closed) return;
  const std::array<nghttp2_nv, 2> headers = {header(":status", "200"),
                                             header("content-type", "application/grpc")};
  nghttp2_data_provider provider{{.ptr = &stream}, &Callbacks::read_output};
  nghttp2_submit_response(session_, stream.id, headers.data(), headers.size(), &provider);
  flush();
}

// Lets the peer send `bytes` more on the stream. On a server, the connection's window bounds the memory that
// a peer can occupy. A client returns the connection's credit on arrival instead, so that a stream that it
// reads later does not block the others.
void H2Connection::return_flow_credit(H2Stream& stream, size_t bytes) {
  stream.unconsumed -= bytes;
  if (side_ == Side::kServer)
    nghttp2_session_consume(session_, stream.id, bytes);
  else
    nghttp2_session_consume_stream(session_, stream.id, bytes);
}

// Stops counting `bytes` of the stream's received data against H2Limits::buffered_bytes.
void H2Connection::release_buffered(H2Stream& stream, size_t bytes) {
  bytes = std::min(bytes, stream.buffered);
  stream.buffered -= bytes;
  buffered_ -= bytes;
}

Task<Result<std::optional<std::string>>> H2Connection::read(std::shared_ptr<H2Stream> stream) {
  auto self = shared_from_this();
  for (;;) {
    if (stream->reading_stopped) co_return fail(Code::kCancelled, "the stream is closed for reading");
    if (!stream->inbox.empty()) {
      std::string message = std::move(stream->inbox.front());
      stream->inbox.pop_front();
      release_buffered(*stream, message.size() + kMessagePrefixBytes);
      if (!stream->closed && !closed_ && stream->unconsumed > 0) {
        return_flow_credit(*stream, std::min(stream->unconsumed, message.size() + kMessagePrefixBytes));
        flush();
      }
      co_return std::optional<std::string>(std::move(message));
    }
    // Status 0 is OK, and -1 means that no trailers have arrived.
    if (stream->grpc_status > 0)
      co_return fail(code_of_grpc(stream->grpc_status),
                     stream->grpc_message.empty() ? "rpc failed" : stream->grpc_message);
    // A client sends no trailers, so on a server, its half-close is the regular end.
    if (stream->grpc_status == 0 || (side_ == Side::kServer && stream->remote_done && !stream->closed))
      co_return std::optional<std::string>();
    if (stream->closed || closed_) co_return fail(Code::kUnavailable, "connection lost");
    (void)co_await stream->event.wait(loop_);
  }
}

Task<Result<>> H2Connection::write(std::shared_ptr<H2Stream> stream, std::string message) {
  auto self = shared_from_this();
  while (is_write_blocked(*stream) && !stream->closed && !closed_) {
    // A server that has ended the call reads no more, so the window would never open again.
    if (side_ == Side::kClient && stream->remote_done)
      co_return fail(Code::kUnavailable, "the call has ended");
    (void)co_await stream->event.wait(loop_);
  }
  if (stream->closed || closed_ || stream->local_done || stream->reply_status >= 0)
    co_return fail(Code::kUnavailable, "connection lost");
  const size_t n = message.size();
  // The gRPC prefix is a compression flag and the big-endian length.
  const std::array<char, kMessagePrefixBytes> prefix = {0, static_cast<char>(n >> 24),
                                                        static_cast<char>(n >> 16), static_cast<char>(n >> 8),
                                                        static_cast<char>(n)};
  queue_output(*stream, {prefix.data(), prefix.size()});
  queue_output(*stream, std::move(message));
  resume(*stream);
  co_return Result<>{};
}

void H2Connection::finish(H2Stream& stream) {
  if (closed_ || stream.closed) return;
  stream.local_done = true;
  resume(stream);
}
void H2Connection::reply(H2Stream& stream, const Result<>& result) {
  reply(stream, result ? 0 : grpc_status_of(result.error().code), result ? "" : result.error().message);
}
void H2Connection::reply(H2Stream& stream, int status, std::string message, std::string details) {
  if (closed_ || stream.closed) return;
  stream.reply_status = status;
  stream.reply_message = std::move(message);
  stream.reply_details = std::move(details);
  resume(stream);
}
void H2Connection::stop_reading(H2Stream& stream) {
  stream.reading_stopped = true;
  stream.event.notify(loop_);
}
Task<void> H2Connection::wait_closed(std::shared_ptr<H2Stream> stream) {
  auto self = shared_from_this();
  // The server's end of the stream finishes the call, whereas a client's only ends its requests.
  const bool client = side_ == Side::kClient;
  while (!closed_ && !stream->closed && !stream->reading_stopped && !(client && stream->remote_done))
    (void)co_await stream->event.wait(loop_);
}
void H2Connection::cancel(H2Stream& stream) {
  // The reset discards the stream's queued messages, so those that only wait for a batch are sent first.
  for (size_t previous = SIZE_MAX; !stream.closed && previous != outgoing_.frames.size();) {
    previous = outgoing_.frames.size();
    flush();
  }
  if (closed_ || stream.closed) return;
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream.id, NGHTTP2_CANCEL);
  flush();
}

}  // namespace panal
