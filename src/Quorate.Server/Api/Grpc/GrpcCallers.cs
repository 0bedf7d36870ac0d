using Grpc.Core;

namespace Quorate.Server.Api.Grpc;

/// <summary>Gets the credentials and the caller of a gRPC call, on any transport.</summary>
internal static class GrpcCallers
{
    /// <summary>The metadata key in which etcd's clients send their token.</summary>
    public const string Token = "token";

    /// <summary>The metadata key that is checked for credentials if the <see cref="Token"/> key is absent.</summary>
    public const string Authorization = "authorization";

    /// <summary>Returns the credentials from a call's metadata and from its connection.</summary>
    public static Credentials CredentialsOf(ServerCallContext context)
    {
        if (context is OwnContext own)
        {
            return own.Credentials;
        }

        var http = context.GetHttpContext();
        return HttpCallers.CredentialsOf(http, http.Request.Headers[Token]) with { IsEtcdClient = true };
    }

    /// <summary>The caller; null until it has been authenticated.</summary>
    public static Caller? FindCaller(ServerCallContext context) =>
        context is OwnContext own ? own.Caller : context.GetHttpContext().Features.Get<Caller>();

    /// <summary>Returns the authenticated caller. Throws if the call has not been authenticated.</summary>
    public static Caller CallerOf(ServerCallContext context) =>
        FindCaller(context) ?? throw new InvalidOperationException("The call has not been authenticated.");

    /// <summary>Records the caller.</summary>
    public static void SetCaller(ServerCallContext context, Caller caller)
    {
        if (context is OwnContext own)
        {
            own.Caller = caller;
        }
        else
        {
            context.GetHttpContext().Features.Set(caller);
        }
    }
}
