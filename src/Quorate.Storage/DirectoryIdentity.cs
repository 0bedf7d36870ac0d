using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The cluster and member that a data directory belongs to.</summary>
/// <param name="Cluster">The cluster; 0 while the node belongs to none.</param>
/// <param name="Member">The member; provisional, and in no configuration, while the node belongs to no cluster.</param>
/// <param name="Directory">
/// A random id that is never reused. A member that returns with a different one has lost its log and its votes.
/// </param>
/// <param name="Name">The member's name.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DirectoryIdentity(UInt128 Cluster, NodeId Member, UInt128 Directory, string Name)
{
    /// <summary>The member's original name if a cluster has renamed it; otherwise empty.</summary>
    public string Alias { get; init; } = "";

    /// <summary>The cluster token, if the directory was bootstrapped from a member list; otherwise empty.</summary>
    public string Token { get; init; } = "";

    /// <summary>Whether the node belongs to no cluster.</summary>
    public bool IsUnconfigured => Cluster == UInt128.Zero;

    /// <summary>The identity that seeds the checksums of the directory's files.</summary>
    public LogIdentity Log => new(Cluster, Member, Directory);

    /// <summary>Whether a node that is started under this name may use this directory.</summary>
    public bool IsNamed(string name) => name == Name || (Alias.Length > 0 && name == Alias);

    /// <summary>Returns the identity after joining a cluster. The original name becomes the alias.</summary>
    public DirectoryIdentity TakenOver(UInt128 cluster, NodeId member, string name)
    {
        var madeWith = Alias.Length > 0 ? Alias : Name;
        return new DirectoryIdentity(cluster, member, Directory, name) { Alias = madeWith == name ? "" : madeWith };
    }

    /// <summary>Returns an identity with the same name and alias, new ids, and no cluster.</summary>
    public DirectoryIdentity Reset(IRandomSource random) =>
        new(UInt128.Zero, NewMemberId(random), NewDirectoryId(random), Name) { Alias = Alias };

    /// <summary>Generates a random directory id.</summary>
    public static UInt128 NewDirectoryId(IRandomSource random)
    {
        ArgumentNullException.ThrowIfNull(random);
        return new UInt128(random.Next(), random.Next());
    }

    /// <summary>Generates a random cluster id. Its low half, which etcd's response headers show, is never 0.</summary>
    public static UInt128 NewClusterId(IRandomSource random)
    {
        ArgumentNullException.ThrowIfNull(random);
        return new UInt128(random.Next(), random.Next() | 1);
    }

    /// <summary>Generates a random, nonzero member id.</summary>
    public static NodeId NewMemberId(IRandomSource random)
    {
        ArgumentNullException.ThrowIfNull(random);
        return new NodeId(random.Next() | 1);
    }

    /// <summary>For example, <c>"n1" (n4f) of cluster 2a</c>.</summary>
    public override string ToString() =>
        IsUnconfigured ? $"\"{Name}\" (no cluster)" : $"\"{Name}\" ({Member}) of cluster {Cluster:x32}";
}

/// <summary>The directory id that a peer presented on first contact.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PeerNote(NodeId Member, UInt128 Directory);
