using Quorate.Load;

namespace Quorate.Instructions;

/// <summary>One kind of request on one kind of cluster.</summary>
internal sealed record Workload(OperationKind Kind, int Nodes, bool IsSecure, bool IsWatched = false)
{
    public static IReadOnlyList<Workload> All { get; } =
    [
        .. from isSecure in (bool[])[false, true]
           from nodes in (int[])[1, 3]
           from kind in (OperationKind[])[OperationKind.Get, OperationKind.Put, OperationKind.Txn]
           select new Workload(kind, nodes, isSecure),
        new Workload(OperationKind.Put, Nodes: 1, IsSecure: false, IsWatched: true),
    ];

    public string Name =>
        $"{(IsWatched ? "watch" : Kind.ToString().ToLowerInvariant())}-{Nodes}{(IsSecure ? "-tls" : "")}";

    public int ValueBytes => Kind == OperationKind.Txn ? 2048 : 256;
}

/// <summary>The cost of one request. <c>Instructions</c> and <c>AllocatedBytes</c> are sums over all nodes.</summary>
internal sealed record Cost(long Instructions, long LeaderInstructions, long AllocatedBytes);
