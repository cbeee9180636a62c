package child

import (
	"os/exec"
	"unsafe"

	"golang.org/x/sys/windows"
)

// start starts a child that is killed if this process dies, because that closes the child's job object. If a
// sandbox forbids job objects, the child runs without one.
func start(child *exec.Cmd) (release func(), err error) {
	if err := child.Start(); err != nil {
		return func() {}, err
	}
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return func() {}, nil
	}
	_, _ = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&jobLimits)), uint32(unsafe.Sizeof(jobLimits)))
	_ = child.Process.WithHandle(func(process uintptr) { _ = windows.AssignProcessToJobObject(job, windows.Handle(process)) })
	return func() { _ = windows.CloseHandle(job) }, nil
}

// jobLimits leave the child's own children out of the job, as on Unix. The variable is global so that its address
// stays valid as a uintptr.
var jobLimits = windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{
	LimitFlags: windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | windows.JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK,
}}
