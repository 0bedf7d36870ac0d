using Quorate.Cli.Text;
using Quorate.Client.Admin;
using Quorate.Raft;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>How members are named on the command line and in its output.</summary>
internal static class MemberNames
{
    extension(MemberDetails member)
    {
        /// <summary>The ID as a number, as etcdctl prints it in JSON.</summary>
        public ulong Number => NodeId.TryParse(member.Id, out var id) ? id.Value : 0;

        /// <summary>The name, or the ID if it has no name yet.</summary>
        public string NameOrId => member.Name.Length > 0 ? member.Name : member.Id;

        /// <summary>The name or ID with control characters escaped.</summary>
        public string DisplayName => TerminalText.Escape(member.NameOrId);
    }

    extension(MemberList list)
    {
        public MemberDetails? Find(string id) => list.Members.FirstOrDefault(member => member.Id == id);

        /// <summary>
        /// Finds a member by name or ID. Names are tried first, since a name may look like an ID. An ID may start with
        /// "n", as it does in log messages.
        /// </summary>
        public MemberDetails? FindNamed(string nameOrId) =>
            list.Members.FirstOrDefault(member => member.Name == nameOrId && nameOrId.Length > 0)
            ?? (NodeId.TryParse(nameOrId, out var id)
                ? list.Members.FirstOrDefault(member => member.Number == id.Value)
                : null);
    }
}
