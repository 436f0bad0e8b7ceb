/// The actions of IAM and STS, served here or not, each followed by a blank: the operations of
/// AWS's API references, and the few rights that are no operation.
#pragma once

#include <string_view>

namespace dunlin::policy {

inline constexpr std::string_view actions_of_iam =
    "ImportAccessKey "  // Dunlin's own
    "AcceptDelegationRequest AcquireRole AddClientIDToOpenIDConnectProvider "
    "AddRoleToInstanceProfile AddUserToGroup AssociateDelegationRequest AttachGroupPolicy "
    "AttachRolePolicy AttachUserPolicy ChangePassword CreateAccessKey CreateAccountAlias "
    "CreateDelegationRequest CreateGroup CreateInstanceProfile CreateLoginProfile "
    "CreateOpenIDConnectProvider CreatePolicy CreatePolicyVersion CreateRole CreateSAMLProvider "
    "CreateServiceLinkedRole CreateServiceSpecificCredential CreateUser CreateVirtualMFADevice "
    "DeactivateMFADevice DeleteAccessKey DeleteAccountAlias DeleteAccountPasswordPolicy "
    "DeleteGroup DeleteGroupPolicy DeleteInstanceProfile DeleteLoginProfile "
    "DeleteOpenIDConnectProvider DeletePolicy DeletePolicyVersion DeleteRole "
    "DeleteRolePermissionsBoundary DeleteRolePolicy DeleteSAMLProvider DeleteSSHPublicKey "
    "DeleteServerCertificate DeleteServiceLinkedRole DeleteServiceSpecificCredential "
    "DeleteSigningCertificate DeleteUser DeleteUserPermissionsBoundary DeleteUserPolicy "
    "DeleteVirtualMFADevice DetachGroupPolicy DetachRolePolicy DetachUserPolicy "
    "DisableOrganizationsRootCredentialsManagement DisableOrganizationsRootSessions "
    "DisableOutboundWebIdentityFederation EnableMFADevice "
    "EnableOrganizationsRootCredentialsManagement EnableOrganizationsRootSessions "
    "EnableOutboundWebIdentityFederation GenerateCredentialReport "
    "GenerateOrganizationsAccessReport GenerateServiceLastAccessedDetails GetAccessKeyLastUsed "
    "GetAccountAuthorizationDetails GetAccountPasswordPolicy GetAccountProperties "
    "GetAccountSummary GetContextKeysForCustomPolicy GetContextKeysForPrincipalPolicy "
    "GetCredentialReport GetDelegationRequest GetGroup GetGroupPolicy GetHumanReadableSummary "
    "GetInstanceProfile GetLoginProfile GetMFADevice GetOpenIDConnectProvider "
    "GetOrganizationsAccessReport GetOutboundWebIdentityFederationInfo GetPolicy GetPolicyVersion "
    "GetRole GetRolePolicy GetRoleTemplateVersion GetSAMLProvider GetSSHPublicKey "
    "GetServerCertificate GetServiceLastAccessedDetails GetServiceLastAccessedDetailsWithEntities "
    "GetServiceLinkedRoleDeletionStatus GetUser GetUserPolicy ListAccessKeys ListAccountAliases "
    "ListAttachedGroupPolicies ListAttachedRolePolicies ListAttachedUserPolicies "
    "ListDelegationRequests ListEntitiesForPolicy ListGroupPolicies ListGroups ListGroupsForUser "
    "ListInstanceProfileTags ListInstanceProfiles ListInstanceProfilesForRole ListMFADeviceTags "
    "ListMFADevices ListOpenIDConnectProviderTags ListOpenIDConnectProviders "
    "ListOrganizationsFeatures ListPolicies ListPoliciesGrantingServiceAccess ListPolicyTags "
    "ListPolicyVersions ListRolePolicies ListRoleTags ListRoles ListSAMLProviderTags "
    "ListSAMLProviders ListSSHPublicKeys ListServerCertificateTags ListServerCertificates "
    "ListServiceSpecificCredentials ListSigningCertificates ListUserPolicies ListUserTags "
    "ListUsers ListVirtualMFADevices PassRole PutAccountProperties PutGroupPolicy "
    "PutRolePermissionsBoundary PutRolePolicy PutUserPermissionsBoundary PutUserPolicy "
    "RejectDelegationRequest RemoveClientIDFromOpenIDConnectProvider "
    "RemoveRoleFromInstanceProfile RemoveUserFromGroup ResetServiceSpecificCredential "
    "ResyncMFADevice SendDelegationToken SetDefaultPolicyVersion "
    "SetSecurityTokenServicePreferences SimulateCustomPolicy SimulatePrincipalPolicy "
    "TagInstanceProfile TagMFADevice TagOpenIDConnectProvider TagPolicy TagRole TagSAMLProvider "
    "TagServerCertificate TagUser UntagInstanceProfile UntagMFADevice UntagOpenIDConnectProvider "
    "UntagPolicy UntagRole UntagSAMLProvider UntagServerCertificate UntagUser UpdateAccessKey "
    "UpdateAccountPasswordPolicy UpdateAssumeRolePolicy UpdateDelegationRequest UpdateGroup "
    "UpdateLoginProfile UpdateOpenIDConnectProviderThumbprint UpdateRole UpdateRoleDescription "
    "UpdateSAMLProvider UpdateSSHPublicKey UpdateServerCertificate "
    "UpdateServiceSpecificCredential UpdateSigningCertificate UpdateUser UploadSSHPublicKey "
    "UploadServerCertificate UploadSigningCertificate ";

inline constexpr std::string_view actions_of_sts =
    "AssumeRole AssumeRoleWithLDAPIdentity AssumeRoleWithSAML AssumeRoleWithWebIdentity AssumeRoot "
    "DecodeAuthorizationMessage GetAccessKeyInfo GetCallerIdentity GetDelegatedAccessToken "
    "GetFederationToken GetServiceBearerToken GetSessionToken GetWebIdentityToken SetContext "
    "SetSourceIdentity TagSession ";

}  // namespace dunlin::policy
