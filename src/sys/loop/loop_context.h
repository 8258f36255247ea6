// The Asio objects behind AsioLoop. Only sys/loop includes this header.
#pragma once
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

namespace panal {
namespace asio = boost::asio;

struct LoopContext {
  asio::io_context io{1};
};

class AsioLoop;
LoopContext& context_of(AsioLoop& loop);

}  // namespace panal
