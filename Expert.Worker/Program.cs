using Expert.Worker.Hosting;
using Mesh.Inference.Gpus;

if (args is [GpuProbe.Command, .. var probe])
    return GpuProbe.Run(probe);
return await WorkerProgram.Service.RunAsync(args);
