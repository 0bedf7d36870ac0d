using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The limits above which writes are rejected.</summary>
/// <param name="Commands">The limits of one command.</param>
/// <param name="QuotaBytes">The store size at which puts are rejected; null for no quota.</param>
internal sealed record KvBounds(CommandBounds Commands, long? QuotaBytes);
