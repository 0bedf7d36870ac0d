using System.Net;
using System.Text;
using System.Text.Unicode;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The encoded author of a caller's writes.</summary>
/// <param name="Source">The user's name or the client's address.</param>
/// <param name="Kind">Whether the author is a user, an address or the server.</param>
/// <param name="Name">The author's name in UTF-8.</param>
internal sealed record CallerAuthor(object? Source, AuthorKind Kind, byte[] Name);

/// <summary>
/// Determines the user or address to record as the author of a write. Recent authors are cached, so that their names
/// are not encoded again for every put. Thread-safe.
/// </summary>
/// <param name="guard">Knows the members' addresses.</param>
internal sealed class Authors(AdminGuard guard)
{
    private static readonly CallerAuthor Server = new(Source: null, AuthorKind.System, []);

    private readonly CallerAuthor?[] _recent = new CallerAuthor?[4096];

    /// <summary>
    /// Returns the author: the caller's user if it has one, otherwise its address, otherwise the server itself.
    /// </summary>
    public ValueTask<CallerAuthor> OfAsync(Caller caller, CancellationToken callerGone) => TryFind(caller) is { } author
        ? new(author)
        : OfForwardedAsync(caller, caller.Credentials.Address!, caller.Credentials.ForwardedFor!, callerGone);

    /// <summary>Like <see cref="OfAsync"/>, but null for a forwarded request, whose sender must be checked.</summary>
    public CallerAuthor? TryFind(Caller caller) => caller switch
    {
        { User: { } user } => Find(user),
        { Credentials: { Address: not null, Forwarded: not null, ForwardedFor: not null } } => null,
        { Credentials.Address: { } address } => Find(address),
        _ => Server,
    };

    private static CallerAuthor Encode(object source)
    {
        if (source is IPAddress address)
        {
            var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
            return new CallerAuthor(source, AuthorKind.Address, Encoding.UTF8.GetBytes(plain.ToString()));
        }

        // While auth is off, the name in a certificate can exceed the length limit for user names. Truncate it at a
        // character boundary.
        Span<byte> name = stackalloc byte[Stamp.NameBytesMax];
        _ = Utf8.FromUtf16((string)source, name, out _, out var length);
        return new CallerAuthor(source, AuthorKind.User, name[..length].ToArray());
    }

    private async ValueTask<CallerAuthor> OfForwardedAsync(
        Caller caller, IPAddress sender, IPAddress client, CancellationToken callerGone)
    {
        // Any client could claim to forward a request, so only a member is trusted to name the original address.
        var isFromMember = caller.Credentials.Presented is { IsMember: true }
            || await guard.IsMemberAsync(sender, callerGone);
        return Find(isFromMember ? client : sender);
    }

    private CallerAuthor Find(object source)
    {
        ref var slot = ref _recent[source.GetHashCode() & (_recent.Length - 1)];
        return slot is { } cached && source.Equals(cached.Source) ? cached : slot = Encode(source);
    }
}
