using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>Only the leader writes to a destination that all members share.</summary>
internal static class SharedBackups
{
    public static bool IsLeftToLeaderBy(this IBackupDestination destination, IHostedMember member) =>
        destination.IsShared && member.Raft.Role != RaftRole.Leader;

    /// <summary>Passes on the pieces of a file, and throws if the member loses the right to write it.</summary>
    public static IEnumerable<T> WhileWritableBy<T>(
        this IBackupDestination destination, IHostedMember member, IEnumerable<T> pieces) => pieces.Select(piece =>
        destination.IsLeftToLeaderBy(member) ? throw new OperationCanceledException("leadership was lost") : piece);
}
