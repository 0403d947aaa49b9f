using Expert.Worker.Tests.StageHosting;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Http;

namespace Expert.Worker.Tests.Tunnels;

public sealed class MachineExpertTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task The_gateway_relays_saved_states_only_to_an_own_machine(bool isOwn)
    {
        await using var mesh = await new StageMesh { IsOwn = isOwn, Serves = "code" }.StartAsync();
        var frames = new FrameBuffer();
        frames.Step(new StepRequest { State = new(StateAction.Has, new(1, 1, 0)) });
        var context = new DefaultHttpContext { Request = { Method = "POST", Body = new MemoryStream(frames.Written.ToArray()) } };
        var fault = await Record.ExceptionAsync(() => new MachineExpert(ExpertId.Parse("sam"), mesh.Tunnel).StreamAsync(context, default));
        Assert.Equal(!isOwn, $"{fault}".Contains("neither gives nor gets"));
    }
}
