/// NOTIFIER: applies the notification rules of one bucket to the changes of the running command.
#pragma once

#include "actors/partition/machine/event_rows.hpp"

namespace dunlin::machine {

class notifier {
public:
  notifier(const context& at, std::string_view bucket_id, const v1::BucketRules& rules);

  const events::Rules& rules() const { return rules_; }
  /// Each returns the event that such a change causes in the running command.
  events::Kind creation() const;
  events::Kind removal(bool makes_marker) const;
  events::Kind change(const v1::ChangeObject& command) const;

  /// Returns the command's reply if a full backlog forbids the change. Call it before any write.
  std::optional<v1::CommandReply> refusal(events::Kind kind, std::string_view key) const;
  /// Stores the event of a version that has just been written or removed, if a rule matches.
  void report(context& at, events::Kind kind, std::string_view key,
              const v1::ObjectRecord& version) const;
  /// Returns an event that lacks only its tick and its time.
  events::Event describe(const events::Rule& rule, events::Kind kind, std::string_view key,
                         const v1::ObjectRecord& version) const;

private:
  bool is_caused_by(v1::Cause::Operation operation) const {
    return at_.running->cause().operation() == operation;
  }

  const context& at_;
  std::string_view bucket_id_;
  bool is_versioned_;
  events::Rules rules_;
};

}  // namespace dunlin::machine
