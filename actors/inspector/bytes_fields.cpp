#include "actors/inspector/bytes_fields.hpp"

#include <string>
#include <string_view>

namespace dunlin::inspection {

/// Contents, secrets, and serialized messages that may hold either.
static constexpr std::string_view hidden_fields =
    " ArchiveHead.salt AskActor.payload BindPage.sha256 CacheUpdate.value Encryption.wrapped_key "
    "Envelope.payload FenceRecord.sha256 HandOver.unread Hello.folder HelloProof.signature "
    "Inspected.payload Knock.signature ListPagesReply.sha256 OfferReply.token "
    "PageTransfer.ticket Ping.folder PorterAnswer.bytes PorterCall.Write.bytes RaftEntry.data "
    "RaftSnapshot.identity RangePage.Row.body RangePage.Row.value Region.invitation "
    "AnswerRecord.payload CommandReply.payload ModuleCall.payload ModuleRecord.payload "
    "QueryReply.payload ExternalStore.sealed_secret OutboxRecord.part CopyPiece.data "
    "ModuleSetting.value SmallBody.bytes StateRow.value Ticket.secret "
    "WorldCommand.Invite.invitation PorterCall.Files.command PorterCall.Files.query "
    "PorterAnswer.files BucketSetting.value PorterAnswer.data_key Session.packed_claims "
    "ObjectRecord.rename_token ";

/// Names, ids, positions and metadata.
static constexpr std::string_view shown_fields =
    " AbortUpload.bucket_id AbortUpload.key AbortUpload.upload_id ArchiveHead.key_name "
    "AttachPolicy.policy BeginDeleteBucket.name BindPage.page BucketRecord.id "
    "BucketRecord.policy CacheUpdate.key ChangeBucket.id ChangeBucket.name "
    "ChangeObject.bucket_id ChangeObject.key ChangePolicy.name Checksum.value "
    "ClassChange.bucket_id ClassTable.Voters.bucket_id BucketRules.notifications "
    "CachedPart.attributes BucketRules.replication CopyPiece.Refusal.message "
    "CommandReply.next_key CompleteUpload.bucket_id CompleteUpload.key CompleteUpload.upload_id "
    "CompletedPart.etag CorsRules.Rule.exposed CorsRules.Rule.headers CorsRules.Rule.id "
    "CorsRules.Rule.methods CorsRules.Rule.origins CreateBucket.id CreateBucket.name "
    "CreateUpload.bucket_id CreateUpload.key DeleteObjects.bucket_id DeleteObjects.keys "
    "DeletePolicy.name DirectoryChange.key DirectoryItem.key DirectoryPlace.after "
    "Encryption.nonce Encryption.sealed_by EndDeleteBucket.id EndDeleteBucket.name "
    "FenceRecord.first_page FolderRecord.address FolderRecord.directory "
    "GetAccessKey.access_key GetBody.row GetBucket.name "
    "GetBucketRules.bucket_id GetChangeAge.key GetObject.Pages.first GetObject.Pages.last "
    "GetObject.bucket_id GetObject.key GetPolicy.name GetUpload.bucket_id GetUpload.key "
    "GetUpload.upload_id GossipMember.about HashRange.from HashRange.until Header.name "
    "Header.value HeldPage.page Hello.certificate Hello.nonce Hop.detail Hop.peer "
    "Item.bucket_id Item.key Item.upload_id Knock.about Knock.certificate LifecycleRule.id "
    "LifecycleRule.prefix ListBuckets.after ListObjects.after ListObjects.bucket_id "
    "ListObjects.delimiter ListObjects.prefix ListObjects.resume_after ListPages.after "
    "ListPages.hash_of ListPages.last ListPages.owners_of ListPages.sums_of "
    "ListParts.bucket_id ListParts.key ListParts.upload_id "
    "ListPolicies.after ListUploads.bucket_id ListUploads.delimiter ListUploads.key_marker "
    "ListUploads.prefix ListUploads.upload_id_marker ListedObject.key ListedUpload.key "
    "ModuleCall.bucket_id ModuleCall.key ModuleRow.bucket_id ModuleRow.key ModuleRow.suffix "
    "Mark.item Moment.undone_to ObjectRecord.upload_id OfferConnection.client "
    "OpenTransfer.first_page OutboxRecord.key PageRange.first_page PageRun.first_page "
    "PageTransfer.page PartRecord.nonce Particulars.description Particulars.trust "
    "PartitionQuery.from_key PartitionRecord.from PartitionRecord.until PieceCommand.bucket_id "
    "PieceCommand.key PolicyRecord.description PolicyRecord.document PolicyRecord.name "
    "PolicyVersion.document Precondition.if_match Precondition.if_none_match PutBucketPolicy.id "
    "PutBucketPolicy.name PutBucketPolicy.policy PutObject.bucket_id PutObject.key "
    "PutPart.bucket_id PutPart.key PutPart.upload_id PutPolicy.description PutPolicy.document "
    "PutPolicy.name QueryReply.common_prefixes QueryReply.damaged_row QueryReply.next_after "
    "QueryReply.next_key QueryReply.next_upload_id QueryReply.resume_after RaftSnapshot.hash "
    "RangeCursor.from RangePage.Row.key RangeState.undo_tidied_to ReadMoment.from "
    "ReadMoment.prefix RemoveVersions.One.key RemoveVersions.bucket_id ReplicaStatus.from "
    "ReplicaStatus.sealing_keys ReplicaStatus.until Revival.Version.bucket_id "
    "Revival.Version.key Revival.prepare Route.bucket_id RowPlace.key SavedBucket.Rows.last_key "
    "SavedBucket.sealed_by SavedVersion.key SealBucket.bucket_id Session.managed_policies "
    "Session.policy SetBucketRules.bucket_id SetQuota.bucket_id StateRow.key "
    "UploadRecord.upload_id UserRecord.attached UserRecord.groups UserRecord.inline_policies "
    "TransferGrant.first_page "
    "Weigh.from WorldCommand.Settle.name WorldQuery.unsettled_after WorldReply.next_after "
    "PorterCall.Files.bucket_id SavedBucket.unreadable_names NodeStatus.sealing_keys "
    "KeyLimits.policy ListedObject.foreign_version ObjectRecord.foreign_version "
    "PorterCall.NewKey.key CopySource.key ";

field_class class_of(const google::protobuf::FieldDescriptor& field) {
  const auto word = " " + field.full_name().substr(field.file()->package().size() + 1) + " ";
  if (hidden_fields.find(word) != std::string_view::npos) return field_class::hidden;
  return shown_fields.find(word) != std::string_view::npos ? field_class::shown
                                                           : field_class::unclassified;
}

}  // namespace dunlin::inspection
