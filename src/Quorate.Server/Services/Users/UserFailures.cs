using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The errors of the Auth service. Clients compare etcd's messages, so those are used unchanged.</summary>
internal static class UserFailures
{
    public static Failure NoPassword { get; } = Failure.WithEtcdText(FailureCode.InvalidArgument, "no_password");

    public static Failure CertificateOnly { get; } = new(
        FailureCode.PreconditionFailed,
        "this user was added with --no-password and cannot have one; add another user and grant it the same roles");

    public static Failure VerifyOnly { get; } = WithoutCode("auth: token signing attempted with verify-only key");

    public static Failure PasswordTooLong { get; } = WithoutCode("bcrypt: password length exceeds 72 bytes");

    public static Failure PermissionMissing { get; } = Failure.Invalid("etcdserver: permission not given");

    public static Failure NameEmpty { get; } = Failure.Invalid(ErrorTexts.Of(ApplyError.UserNameEmpty));

    /// <summary>The failure for an error of an <see cref="AuthCommand"/>; null for other errors.</summary>
    public static Failure? Of(ApplyError error) => error switch
    {
        ApplyError.AuthFailed => AuthFailures.WrongPassword,
        ApplyError.RoleNameEmpty or ApplyError.InvalidAuthManagement or ApplyError.InvalidAuthName
            or ApplyError.PasswordHashTooLong => Failure.Invalid(ErrorTexts.Of(error)),
        ApplyError.UserExists or ApplyError.UserNotFound or ApplyError.RoleExists or ApplyError.RoleNotFound
            or ApplyError.RoleNotGranted or ApplyError.PermissionNotGranted or ApplyError.RootUserMissing
            or ApplyError.RootRoleMissing or ApplyError.AuthNotEnabled or ApplyError.AuthTableFull =>
            new(FailureCode.PreconditionFailed, ErrorTexts.Of(error)) { Reason = Failures.ToSnakeCase($"{error}") },
        _ => null,
    };

    // etcd assigns no gRPC status code to these errors.
    private static Failure WithoutCode(string message) => Failure.Invalid(message) with { Reason = "uncoded" };
}
