using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Quorate.Client;
using Quorate.Protocol;
using Quorate.Storage;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary>The member list that <c>--with-members</c> appends to a snapshot; see docs/format/backup.md.</summary>
internal static class SavedMembers
{
    private const int PageBytes = 4096, ListBytesMax = 1 << 20;

    private static ReadOnlySpan<byte> Magic => "QMEMBERS"u8;

    private static int FooterBytes => sizeof(int) + Magic.Length + SHA256.HashSizeInBytes;

    /// <summary>Writes a snapshot, the members, and the SHA-256 of both. Returns how many bytes it added.</summary>
    public static int Write(Stream target, Action<Stream> writeSnapshot, IEnumerable<ClusterMember> members)
    {
        var list = new MemberListResponse { Members = { members.Select(ToMessage) } }.ToByteArray();
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, list.Length);
        var padding = new byte[PageBytes - ((list.Length + FooterBytes) % PageBytes)];

        using var digest = SHA256.Create();
        using (var hashing = new CryptoStream(target, digest, CryptoStreamMode.Write, leaveOpen: true))
        {
            writeSnapshot(hashing);
            hashing.Write([.. padding, .. list, .. length, .. Magic]);
        }

        target.Write(digest.Hash);
        return padding.Length + list.Length + FooterBytes;
    }

    /// <summary>Returns the members, or null if the snapshot has none. The caller verifies the SHA-256.</summary>
    public static IList<Member>? Read(IFile file)
    {
        var footer = new byte[FooterBytes];
        var footerAt = Math.Max(0, file.Length - FooterBytes);
        file.Read(footerAt, footer);
        if (!footer.AsSpan(sizeof(int)).StartsWith(Magic))
        {
            return null;
        }

        var length = BinaryPrimitives.ReadUInt32BigEndian(footer);
        if (length > Math.Min(footerAt, ListBytesMax))
        {
            throw new InvalidDataException("its member list is too long");
        }

        var list = new byte[length];
        file.Read(footerAt - length, list);
        try
        {
            return MemberListResponse.Parser.ParseFrom(list).Members;
        }
        catch (InvalidProtocolBufferException fault)
        {
            throw new InvalidDataException("its member list is damaged", fault);
        }
    }

    private static Member ToMessage(ClusterMember member) =>
        new() { ID = member.Id, Name = member.Name, PeerURLs = { member.PeerUrls }, IsLearner = member.IsLearner };
}
