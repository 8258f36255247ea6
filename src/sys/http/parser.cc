#include "sys/http/parser.h"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>

#include "base/text.h"

namespace panal {
namespace http = boost::beast::http;

struct ParserSink {
  HttpHead head;
  const std::function<void(std::string_view)>* on_body = nullptr;
  void body(boost::beast::string_view data) {
    if (on_body) (*on_body)(std::string_view(data.data(), data.size()));
  }
};

template <bool kIsRequest>
class BeastParser final : public http::basic_parser<kIsRequest> {
 public:
  explicit BeastParser(ParserSink& sink) : sink_(sink) {
    this->header_limit(64 * 1024);
    this->body_limit(boost::none);
    this->eager(true);
  }

 private:
  using error_code = boost::system::error_code;
  using view = boost::beast::string_view;

  void on_request_impl(http::verb, view method, view target, int, error_code&) override {
    sink_.head.method = std::string(method);
    sink_.head.target = std::string(target);
  }
  void on_response_impl(int code, view reason, int, error_code&) override {
    sink_.head.status = code;
    sink_.head.reason = std::string(reason);
  }
  void on_field_impl(http::field, view name, view value, error_code& error) override {
    if (sink_.head.fields.size() >= 256) error = http::error::header_limit;
    sink_.head.fields.emplace_back(lower(std::string_view(name.data(), name.size())), std::string(value));
  }
  void on_header_impl(error_code&) override {
    sink_.head.keep_alive = this->keep_alive();
    sink_.head.upgrade = this->upgrade();
    sink_.head.chunked = this->chunked();
    sink_.head.has_body = this->chunked() || (this->content_length() && *this->content_length() > 0);
  }
  void on_body_init_impl(boost::optional<std::uint64_t> const&, error_code&) override {}
  std::size_t on_body_impl(view body, error_code&) override {
    sink_.body(body);
    return body.size();
  }
  void on_chunk_header_impl(std::uint64_t, view, error_code&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, view body, error_code&) override {
    sink_.body(body);
    return body.size();
  }
  void on_finish_impl(error_code&) override {}

  ParserSink& sink_;
};

struct HttpParser::State {
  ParserSink sink;
  std::unique_ptr<BeastParser<true>> request;
  std::unique_ptr<BeastParser<false>> response;
  bool needs_more = false;     // The last input ended in the middle of an element.
  std::optional<Error> error;  // Beast aborts if it gets more input after one.
};

HttpParser::HttpParser(Kind kind) : state_(std::make_unique<State>()) {
  if (kind == Kind::kRequest)
    state_->request = std::make_unique<BeastParser<true>>(state_->sink);
  else
    state_->response = std::make_unique<BeastParser<false>>(state_->sink);
}
HttpParser::~HttpParser() = default;

// Once Beast has seen the size line of the last chunk, it must not be called again until all five bytes have
// arrived: a zero and two CRLFs.
static bool is_partial_last_chunk(std::string_view data) { return data.size() < 5 && data.starts_with('0'); }

// Passes `data` to Beast until the message ends or more input is needed, and returns the number of bytes
// consumed. `needs_more` carries over to the next call whether the input ended inside an element.
template <class P>
static Result<size_t> feed_parser(P& parser, std::string_view data, bool& needs_more) {
  size_t consumed = 0;
  while (consumed < data.size() && !parser.is_done()) {
    if (needs_more && parser.is_header_done() && is_partial_last_chunk(data.substr(consumed))) break;
    boost::system::error_code error;
    const size_t n =
        parser.put(boost::asio::const_buffer(data.data() + consumed, data.size() - consumed), error);
    consumed += n;
    needs_more = error == http::error::need_more;
    if (needs_more) break;
    if (error) return fail(Code::kInvalid, "malformed HTTP message: " + error.message());
    if (n == 0) break;
  }
  return consumed;
}

Result<size_t> HttpParser::feed(std::string_view data, const std::function<void(std::string_view)>& on_body) {
  if (state_->error) return fail(*state_->error);
  state_->sink.on_body = &on_body;
  auto result = state_->request ? feed_parser(*state_->request, data, state_->needs_more)
                                : feed_parser(*state_->response, data, state_->needs_more);
  state_->sink.on_body = nullptr;
  if (!result) state_->error = result.error();
  return result;
}

// The end of the input completes a response that has no declared length. Beast requires some input before it.
Result<> HttpParser::finish() {
  if (state_->error) return fail(*state_->error);
  boost::system::error_code error;
  const bool has_input = state_->request ? state_->request->got_some() : state_->response->got_some();
  if (!has_input) return fail(Code::kInvalid, "incomplete HTTP message");
  if (state_->request)
    state_->request->put_eof(error);
  else
    state_->response->put_eof(error);
  if (error) return fail(Code::kInvalid, "incomplete HTTP message");
  return {};
}

bool HttpParser::header_done() const {
  return state_->request ? state_->request->is_header_done() : state_->response->is_header_done();
}
bool HttpParser::done() const {
  return state_->request ? state_->request->is_done() : state_->response->is_done();
}
HttpHead& HttpParser::head() { return state_->sink.head; }

}  // namespace panal
