#include "actors/inspector/mail_words.hpp"

#include "actors/inspector/summary.hpp"
#include "messages/body_name.hpp"
#include "messages/error.hpp"
#include "messages/near_cache.hpp"
#include "messages/v1.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <boost/core/demangle.hpp>
#include <caf/local_actor.hpp>

#include <string>

namespace dunlin::inspection {

namespace {

std::string type_name(const caf::type_erased_tuple& content) {
  if (content.empty()) return "nothing";
  if (content.match_element<caf::error>(0))
    return "error " + std::string(to_string(code_of(content.get_as<caf::error>(0))));
  if (content.match_element<caf::down_msg>(0)) return "down";
  if (content.match_element<caf::exit_msg>(0)) return "exit";
  const auto* type = content.type(0).second;
  if (!type) return "a value";
  const auto whole = boost::core::demangle(type->name());
  const auto plain = whole.substr(0, whole.find('<'));
  return plain.substr(plain.rfind(':') + 1);
}

/// Returns null unless the content is a Protobuf message. Its C++ type has the name of its
/// descriptor, and Message as its only base.
const google::protobuf::Message* message_in(const caf::type_erased_tuple& content) {
  using namespace google::protobuf;
  const auto* type = content.size() == 1 ? content.type(0).second : nullptr;
  if (!type) return nullptr;
  const auto name = boost::replace_all_copy(boost::core::demangle(type->name()), "::", ".");
  const auto* descriptor = DescriptorPool::generated_pool()->FindMessageTypeByName(name);
  return descriptor ? static_cast<const Message*>(content.get(0)) : nullptr;
}

template <class Message, class Inner>
void add_body(const caf::type_erased_tuple& content, Inner inner, v1::ActorEvent& to) {
  if (!content.match_elements<Message>()) return;
  const auto& body = std::invoke(inner, content.get_as<Message>(0));
  to.mutable_what()->append(" ").append(body_name(body));
  to.set_trace_id(body.trace_id());
}

}  // namespace

std::optional<v1::ActorEvent> describe(const caf::mailbox_element& mail, bool shows_keys) {
  const auto& content = mail.content();
  if (!content.empty() && content.match_element<caf::atom_value>(0)) return {};
  v1::ActorEvent event;
  event.set_what((mail.mid.is_response() ? "answer " : "") + type_name(content));
  if (const auto* sender =
          mail.sender ? dynamic_cast<caf::local_actor*>(mail.sender->get()) : nullptr)
    event.set_from(sender->name() == std::string_view{"scheduled_actor"} ? "" : sender->name());
  if (const auto* message = message_in(content)) {
    event.set_summary(summarize(*message, shows_keys));
    if (auto node = sender_in(*message); !node.empty() && !mail.mid.is_response())
      event.set_from(std::move(node));
  }
  const auto itself = [](const auto& it) -> const auto& { return it; };
  add_body<v1::PartitionCommand>(content, &v1::PartitionCommand::command, event);
  add_body<v1::RoutedCommand>(content, &v1::RoutedCommand::command, event);
  add_body<v1::PartitionQuery>(content, itself, event);
  add_body<v1::RoutedQuery>(content, &v1::RoutedQuery::query, event);
  if (content.match_elements<cache_look_up>())
    event.set_trace_id(content.get_as<cache_look_up>(0).trace_id);
  return event;
}

}  // namespace dunlin::inspection
