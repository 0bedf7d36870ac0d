using Quorate.Raft;

namespace Quorate.Node;

/// <summary>This member's identity, as stored in its data directory.</summary>
/// <param name="Self">Its member id.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="DirectoryId">Its data directory.</param>
/// <param name="Name">Its name.</param>
/// <param name="BootNonce">A random number chosen at each startup.</param>
internal sealed record MemberIdentity(
    NodeId Self, UInt128 ClusterId, UInt128 DirectoryId, string Name, ulong BootNonce);
