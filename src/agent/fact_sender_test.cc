#include "agent/fact_sender.h"

#include <doctest/doctest.h>

#include "io/loop_test.h"
#include "manager/agent_message.h"

namespace panal {

TEST_CASE("fact sender: a session sends the facts once, and then changes at a limited rate") {
  test::VirtualLoop loop;
  CancelToken stop;
  Event wake;
  FactSource source;
  FactSender sender(loop, stop, &source, wake);
  NodeFacts facts;
  source.publish(facts);
  CHECK_FALSE(sender.take().has_value());
  sender.enable(1);
  CHECK(sender.take().has_value());

  facts.volumes = {"data"};
  source.publish(facts);
  loop.advance(999ms);
  CHECK_FALSE(sender.is_due());
  loop.advance(1ms);
  sender.enable(101);
  CHECK(sender.take().value() == facts);

  source.publish({});
  loop.advance(10s);
  CHECK_FALSE(sender.is_due());
  loop.advance(1s);
  CHECK(sender.take().has_value());

  source.publish({});
  loop.advance(1h);
  CHECK_FALSE(sender.is_due());
}

TEST_CASE("fact sender: the first report of a session waits for the listeners of the tasks") {
  test::VirtualLoop loop;
  CancelToken stop;
  Event wake;
  FactSource source;
  FactSender sender(loop, stop, &source, wake);
  source.publish({});
  source.set_lacks_tasks(true);
  sender.enable(1);
  CHECK_FALSE(sender.is_due());
  source.set_lacks_tasks(false);
  CHECK(sender.is_due());
}

TEST_CASE("fact sender: empty facts differ from none in a message") {
  AgentMessage message;
  CHECK_FALSE(decode_agent_message(encode(message)).value().facts.has_value());
  message.facts.emplace();
  CHECK(decode_agent_message(encode(message)).value().facts.has_value());

  message.facts->tasks["task"] = {};
  message.facts->containers.emplace_back().listeners.emplace();
  CHECK(decode_agent_message(encode(message)).value().facts.value() == *message.facts);
}

}  // namespace panal
