#include "actors/partition/machine/notifier.hpp"

#include "runtime/observe/reached.hpp"
#include "runtime/text.hpp"

namespace dunlin::machine {

notifier::notifier(const context& at, std::string_view bucket_id, const v1::BucketRules& rules)
    : at_(at), bucket_id_(bucket_id), is_versioned_(rules.versioning() != v1::BucketRules::NEVER) {
  if (rules.has_notifications()) rules_ = context::parse<events::Rules>(rules.notifications());
}

events::Kind notifier::creation() const {
  if (is_caused_by(v1::Cause::POST)) return events::POST;
  return is_caused_by(v1::Cause::COPY) ? events::COPY : events::PUT;
}

events::Kind notifier::removal(bool makes_marker) const {
  if (is_caused_by(v1::Cause::LIFECYCLE))
    return makes_marker ? events::EXPIRY_MARKER : events::EXPIRY;
  return makes_marker ? events::DELETION_MARKER : events::DELETION;
}

events::Kind notifier::change(const v1::ChangeObject& command) const {
  if (command.has_metadata() || is_caused_by(v1::Cause::COPY)) return events::COPY;
  if (command.has_tags())
    return is_caused_by(v1::Cause::DELETE_TAGS) ? events::TAGS_DELETED : events::TAGS_PUT;
  if (command.has_acl()) return events::ACL_PUT;
  return command.storage_class().empty() ? events::NO_KIND : events::TRANSITION;
}

std::optional<v1::CommandReply> notifier::refusal(events::Kind kind, std::string_view key) const {
  const auto* rule = find_rule(rules_, kind, key);
  if (!rule || !refuses_events(at_, rule->target())) return std::nullopt;
  DUNLIN_REACHED("events.write_refused");
  auto said = reply(status::BACKLOG_FULL);
  said.set_payload(rule->target());
  return said;
}

events::Event notifier::describe(const events::Rule& rule, events::Kind kind, std::string_view key,
                                 const v1::ObjectRecord& version) const {
  events::Event event;
  event.set_target(rule.target());
  event.set_kind(kind);
  event.set_bucket_id(std::string(bucket_id_));
  event.set_bucket(rules_.bucket());
  event.set_owner(rules_.owner());
  event.set_rule(rule.id());
  event.set_key(std::string(key));
  event.set_size(version.size());
  event.set_etag(version.etag());
  if (is_versioned_) event.set_version(version.version());
  if (is_versioned_) event.set_foreign_version(version.foreign_version());
  if (has_rules_of_23(at_.state) && kind <= events::COMPLETION) {
    for (const auto& header : version.content_headers())
      if (plain_text::lower(header.name()) == "content-type")
        event.set_content_type(header.value());
    *event.mutable_user_metadata() = version.user_metadata();
  }
  *event.mutable_cause() = at_.running->cause();
  event.set_request(at_.running->trace_id());
  return event;
}

void notifier::report(context& at, events::Kind kind, std::string_view key,
                      const v1::ObjectRecord& version) const {
  const auto* rule = find_rule(rules_, kind, key);
  if (!rule) return;
  auto event = describe(*rule, kind, key, version);
  // Removing a noncurrent version takes no tick by itself.
  event.set_tick(kind == removal(false) ? at.next_tick() : at.state.tick());
  add_event(at, key, std::move(event));
}

}  // namespace dunlin::machine
