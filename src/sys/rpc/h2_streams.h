// Adapts the client's and the server's end of an HTTP/2 stream to RpcStream.
#pragma once
#include "sys/rpc/h2.h"

namespace panal {

class H2RpcStream : public RpcStream {
 public:
  H2RpcStream(std::shared_ptr<H2Connection> c, std::shared_ptr<H2Stream> s)
      : connection_(std::move(c)), stream_(std::move(s)) {}
  Task<Result<std::optional<std::string>>> read() override { return connection_->read(stream_); }
  Task<Result<>> write(std::string message) override {
    return connection_->write(stream_, std::move(message));
  }
  void cancel() override { connection_->cancel(*stream_); }
  void stop_reading() override { connection_->stop_reading(*stream_); }
  Task<void> wait_closed() override { return connection_->wait_closed(stream_); }
  void set_keepalive(Duration silence) override {
    if (connection_->set_keepalive) connection_->set_keepalive(silence);
  }
  std::optional<std::string> peer_node_id() const override { return connection_->peer.node_id; }

 protected:
  std::shared_ptr<H2Connection> connection_;
  std::shared_ptr<H2Stream> stream_;
};

// An incoming call, which H2Connection::reply() finishes.
class ServerStream final : public H2RpcStream {
 public:
  using H2RpcStream::H2RpcStream;
  void finish() override {}
};

// An outgoing call. Destroying it cancels the call if it is unfinished.
class ClientStream final : public H2RpcStream {
 public:
  using H2RpcStream::H2RpcStream;
  ~ClientStream() override { connection_->cancel(*stream_); }
  void finish() override { connection_->finish(*stream_); }
};

}  // namespace panal
